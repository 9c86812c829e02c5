# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 33).
# OpenNebula takes the snapshots of Ceph disks one after another while the guest writes, and ignores FS_FREEZE.
# This passes those commands to the program for VM snapshots, which runs them within one pause.
require 'rexml/document'
require 'shellwords'

module NebulaCephFreeze

    PROGRAM = '/usr/local/lib/nebula-ha/vm-snapshots/node'
    # 7.4.1 sets the trap that removes a failed backup's snapshots only after the freeze, in which these are taken.
    CLEAN_UP = "if declare -F snapshot_cleanup >/dev/null; then trap snapshot_cleanup EXIT; fi\n"

    module Disk

        # The script before the pause, the command within it, and the script after it. Files have only the command.
        attr_reader :steps

        def backup_cmds(*)
            commands = super
            script = commands[:snapshot]
            @steps = script.lines.one? ? ['', script, ''] : script.partition(/^.* snap create .*\n/)
            commands.merge(:snapshot => '')
        end

    end

    # OpenNebula discards the output of a driver that succeeds, so this writes its warnings to the VM's log.
    module Warnings

        LOGS = '/var/log/one'

        def ssh(*)
            super.tap do |result|
                result.stderr.to_s.b.scan(/^INFO: (.*)/) do |(message)|
                    File.write("#{LOGS}/#{vm.id}.log", "#{Time.now.ctime} [Z0][VMM][W]: #{message}\n", :mode => 'a')
                rescue SystemCallError
                    next # The node's journal has it too.
                end
            end
        end

    end

    def backup_disks_sh(options)
        config = REXML::Document.new(@xml.to_s).elements['VM/BACKUPS/BACKUP_CONFIG']
        @mode = config.text('FS_FREEZE').to_s.upcase
        # A single snapshot is atomic. A datastore's bridge cannot reach the guest.
        is_needed = options[:disks].size > 1 || ['AGENT', 'SUSPEND'].include?(@mode)
        @pauses = is_needed && options[:live] && config.text('LAST_BRIDGE').to_s.empty?
        if @pauses
            @disks.compact.each {|disk| disk.extend(Disk) }
            TransferManager::Action.prepend(Warnings)
        end
        super
    end

    # The driver calls this after it has collected the disks' commands.
    def fsfreeze(*)
        return super unless @pauses

        before, held, after = @disks.compact.filter_map(&:steps).transpose
        command = [PROGRAM, @mode == 'AGENT' ? 'freeze' : 'pause', @vm_dir, *held.map(&:strip)]
        ["#{CLEAN_UP}#{before.join}#{command.shelljoin} </dev/null\n#{after.join}", '']
    end

end

# Unlike a prepended module, this always runs after nebula_ceph_script.rb has added the disks in files.
TransferManager::Ceph::VM.include(NebulaCephFreeze)
