# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 25).
# OpenNebula diverts a running VM's writes to a temporary overlay during a full backup, and a restart of the VM
# discards that overlay. This reads the disks through libvirt's backup job instead, as OpenNebula does for increments.
require_relative 'nebula_sparse_copy'

module NebulaLiveBackup

    def backup_full_live(disk_ids)
        return super if @inc_mode == :snapshot

        wanted = disk_ids.split(':')
        begin
            fsfreeze
            start_backup(wanted, @backup_id, -1, @inc_mode == :cbt)
            fsthaw
            @vm.get_elements('TEMPLATE/DISK').select {|disk| wanted.include?(disk.text('DISK_ID')) }.each do |disk|
                target = "#{@bck_dir}/disk.#{disk.text('DISK_ID')}.0"
                NebulaSparseCopy.copy_export(@socket, disk.text('TARGET'), target)
            end
        ensure
            fsthaw
            stop_backup
        end
    end

    def stop_backup_full_live(disk_ids)
        has_overlay = Dir.glob("#{@tmp_dir}/overlay_*").any?
        @inc_mode == :snapshot || has_overlay ? super : stop_backup
    end

end

KVMDomain.prepend(NebulaLiveBackup)
