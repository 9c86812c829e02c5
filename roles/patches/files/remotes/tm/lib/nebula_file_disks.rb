# frozen_string_literal: true

# Written by nebula.ha (docs/upstream.md, defect 24).
# Ceph's driver leaves a VM's disks in files out of its backup. Its script runs this program for them on the node:
#     nebula_file_disks.rb hold|copy_held|release|copy_files VM_DIRECTORY DISK_ID:... STAGING_DIRECTORY
require_relative 'backup_qcow2'
require_relative 'nebula_sparse_copy'

class NebulaFileDisks < KVMDomain

    # Have libvirt preserve the present state of a running VM's disks.
    def hold(ids)
        stop_backup
        FileUtils.rm_f(@socket)
        start_backup(ids, 0, -1, false)
    end

    def copy_held(ids)
        each_disk(ids) {|disk, target| NebulaSparseCopy.copy_export(@socket, disk.text('TARGET'), target) }
    end

    def release(_ids)
        stop_backup
        FileUtils.rm_rf([@tmp_dir, @socket])
    end

    def copy_files(ids)
        each_disk(ids) do |disk, target|
            NebulaSparseCopy.copy_file("#{@vm_dir}/disk.#{disk.text('DISK_ID')}", (disk.text('DRIVER') || 'raw').downcase, target)
        end
        FileUtils.rm_rf(@tmp_dir)
    end

    private

    def each_disk(ids)
        @vm.each_element('TEMPLATE/DISK') do |disk|
            yield disk, "#{@bck_dir}/disk.#{disk.text('DISK_ID')}.0" if ids.include?(disk.text('DISK_ID'))
        end
    end

end

step, home, ids, staging = ARGV
# A cancellation removes the staged record, and libvirt's job must still be released.
record = "#{home}/tmp/vm.xml"
FileUtils.mkdir_p(File.dirname(record))
FileUtils.cp("#{staging}/vm.xml", record) unless step == 'release'
NebulaFileDisks.new(File.read(record).unpack1('m'), home, :backup_dir => staging).public_send(step, ids.split(':'))
