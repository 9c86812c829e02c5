# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 28).
# For a backup in the mode FULL, OpenNebula exports a Ceph disk to a raw file of its virtual size, and converts that.
# This uses the exporter of increments instead, and lets the node's script clean up after a cancellation.
module NebulaCephScript

    EXPORTER = '/var/tmp/one/tm/lib/backup_rbd.rb'
    LOCK_TIMEOUT_S = 300

    module Disk

        # A powered-off VM's disk is also read from a snapshot.
        def backup_cmds(directory, datastore, _live, format = nil)
            commands = super(directory, datastore, true, format)
            export = commands[:export]
            if @vm_backup_config[:mode] == :full
                arguments = "#{@rbd_image} NONE #{@rbd_image}@one_backup #{directory}/disk.#{@id}.0"
                export = datastore.cmd_confinement("env #{@ceph_env} ruby #{EXPORTER} #{arguments}\n", directory)
            end
            # A cancellation removes the staged files.
            commands.merge(:export => "test -f #{directory}/vm.xml\n#{export}")
        end

    end

    module VM

        # A cancelled script outlives its connection, and must remove its snapshots before the next one makes its own.
        def backup_disks_sh(*)
            <<~SCRIPT
                trap '' PIPE
                mkdir -p #{@vm_dir} && exec 9>#{@vm_dir}/.backup.lock || exit
                flock --verbose --timeout #{LOCK_TIMEOUT_S} 9 >&2 || exit
                #{super}
            SCRIPT
        end

    end

end

TransferManager::Ceph::Disk.prepend(NebulaCephScript::Disk)
TransferManager::Ceph::VM.prepend(NebulaCephScript::VM)
