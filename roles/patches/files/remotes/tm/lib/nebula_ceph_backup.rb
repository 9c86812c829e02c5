# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 24).
# OpenNebula picks the backup driver by the system datastore, and that of a shared one takes every disk for a file.
require 'rexml/document'
require 'tempfile'

# Whichever driver continues must be able to read the VM's record again.
record = Tempfile.new('vm')
record.unlink
IO.copy_stream($stdin, record)
record.rewind
wanted = ARGV[1].split(':')
disks = REXML::Document.new(record.read).get_elements('VM/TEMPLATE/DISK')
record.rewind
$stdin.reopen(record)

in_ceph, in_files = disks.select {|disk| wanted.include?(disk.text('DISK_ID')) }
                         .partition {|disk| disk.text('DISK_TYPE').to_s.casecmp?('RBD') }
unless in_ceph.empty?
    step = File.basename($PROGRAM_NAME)
    if in_files.any? && step.start_with?('pre') && !File.exist?("#{__dir__}/nebula_file_disks.rb")
        abort 'A backup of disks both in Ceph and in files needs the workaround ceph_export'
    end
    exec File.expand_path("../ceph/#{step}", __dir__), *ARGV
end
