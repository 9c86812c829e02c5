# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 28).
# For a backup in the mode FULL, OpenNebula exports a Ceph disk to a raw file of its virtual size, and converts that.
# This leaves only a snapshot for the program block_backup, or else uses the exporter of increments. It also includes
# the VM's disks in files, and lets the node's script clean up after a cancellation.
require 'json'
require 'rexml/document'
require 'securerandom'
require 'shellwords'

module NebulaCephScript

    EXPORTER = '@NODE_SCRIPTS@/tm/lib/backup_rbd.rb'
    # The program that uploads snapshots, and the patch that runs it.
    UPLOADER = ['/usr/local/lib/nebula-ha/block-backup/__main__.py',
                "#{__dir__}/nebula_restic_upload.rb", "#{__dir__}/nebula_restic_blocks.rb"].freeze
    LOCK_TIMEOUT_S = 300

    module Disk

        def backup_cmds(directory, datastore, _live, format = nil)
            is_direct = datastore['TEMPLATE/NEBULA_HA_PRUNES'] == 'YES' && UPLOADER.all? {|path| File.exist?(path) }
            return snapshot_cmds(directory) if is_direct && @vm_backup_config[:mode] == :full

            # A powered-off VM's disk is also read from a snapshot.
            commands = super(directory, datastore, true, format)
            export = commands[:export]
            if @vm_backup_config[:mode] == :full
                arguments = "#{@rbd_image} NONE #{@rbd_image}@one_backup #{directory}/disk.#{@id}.0"
                export = datastore.cmd_confinement("env #{@ceph_env} ruby #{EXPORTER} #{arguments}\n", directory)
            end
            # A cancellation removes the staged files.
            commands.merge(:export => "test -f #{directory}/vm.xml\n#{export}")
        end

        private

        def snapshot_cmds(directory)
            name = "nebula_backup_#{SecureRandom.hex(8)}"
            request = @ceph_env.shellsplit.to_h {|one| one.split('=', 2) }.merge('image' => @rbd_image, 'snapshot' => name)
            {
                :snapshot => "#{@rbd_cmd} snap create #{@rbd_image}@#{name}\n",
                :export => <<~SCRIPT,
                    echo #{request.to_json.shellescape} >#{directory}/blocks.#{@id}
                    ln -s blocks.#{@id} #{directory}/disk.#{@id}.0
                SCRIPT
                :snapshot_clup => rm_snaps_sh({ :type => :prefix, :text => 'one_backup' }),
                :snapshot_abort => "#{@rbd_cmd} snap rm #{@rbd_image}@#{name}\n"
            }
        end

    end

    # Stands for all disks in files, because libvirt has one backup job for a VM.
    FileDisks = Struct.new(:ids, :home) do
        def id
            ids.first
        end

        def backup_cmds(directory, datastore, live, _format)
            run = ->(step) { "ruby #{File.dirname(EXPORTER)}/nebula_file_disks.rb #{step} #{home} #{ids.join(':')} #{directory}\n" }
            return { :export => datastore.cmd_confinement(run['copy_files'], directory) } unless live

            export = datastore.cmd_confinement(run['copy_held'], directory)
            { :snapshot => run['hold'], :export => export, :export_clup => run['release'], :snapshot_abort => run['release'] }
        end
    end

    module VM

        # 7.4.1 asks for a running VM's backup as two scripts, the second of which may run on a bridge. On one host they
        # are joined, so that one lock and one cleanup cover the snapshots' whole life.
        def backup_disks_sh(options)
            staging = add_file_disks(options[:disks], options[:backup_dir])
            script = super
            return locked("#{staging}#{script}") unless script.is_a?(Hash)

            snapshot = "#{staging}#{script[:snapshot]}"
            return { :snapshot => locked(snapshot), :export => locked(script[:export]) } unless setting('LAST_BRIDGE').empty?

            { :snapshot => 'true', :export => locked("#{snapshot}#{script[:export]}") }
        end

        private

        def setting(name)
            REXML::Document.new(@xml.to_s).text("VM/BACKUPS/BACKUP_CONFIG/#{name}").to_s
        end

        # A cancelled script outlives its connection, and must remove its snapshots before the next one makes its own.
        def locked(script)
            <<~SCRIPT
                trap '' PIPE
                mkdir -p #{@vm_dir} && exec 9>#{@vm_dir}/.backup.lock || exit
                flock --verbose --timeout #{LOCK_TIMEOUT_S} 9 >&2 || exit
                if [ -e #{@vm_dir}/disk-switch.json ]; then
                    echo 'A revert or restore of the disks is unfinished: start the VM to complete it' >&2
                    exit 1
                fi
                #{script}
            SCRIPT
        end

        # Returns the commands that stage the VM's record, which `hold` reads. 7.4.1 stages it only after the snapshots.
        def add_file_disks(wanted, directory)
            ids = wanted - @disks.compact.map {|disk| disk.id.to_s }
            return if ids.empty?

            abort 'A VM with disks both in Ceph and in files needs the backup mode FULL' if setting('MODE') == 'INCREMENT'
            @disks = [FileDisks.new(ids, @vm_dir), *@disks]
            "mkdir -p #{directory} && echo #{[@xml.to_s].pack('m0')} >#{directory}/vm.xml || exit\n"
        end

    end

end

TransferManager::Ceph::Disk.prepend(NebulaCephScript::Disk)
TransferManager::Ceph::VM.prepend(NebulaCephScript::VM)
