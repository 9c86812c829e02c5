# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 34).
# For the full backup of a powered-off VM, OpenNebula lets qemu-img guess the format of each file, which for a raw disk
# the guest decides. This uses the format with which the VM runs, and the layout of the other full backups.
require 'rexml/document'

require_relative 'nebula_sparse_copy'

module NebulaFileExport

    def convert(target = '', options)
        id = File.basename(target)[/\Adisk\.(\d+)\.0\z/, 1]
        return super unless id

        record = REXML::Document.new(File.read("#{File.dirname(target)}/vm.xml").unpack1('m'))
        disk = record.get_elements('VM/TEMPLATE/DISK').find {|one| one.text('DISK_ID') == id }
        format = disk.text('DRIVER').to_s.downcase
        format.empty? ? super : NebulaSparseCopy.copy_file(path, format, target)
    end

end

QemuImg.prepend(NebulaFileExport)
