# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 28).
# OpenNebula's export of a Ceph disk ignores errors, and holds an increment in memory and twice in /tmp.
require 'json'
require 'open3'

module NebulaCephExport

    # qemu-io allocates a buffer for each read, and its command line is limited.
    READ_BYTES = 16 * (2**20)
    READS_PER_CALL = 1000
    # The options of QEMU and rbd, by environment variable.
    CREDENTIALS = { 'CEPH_USER' => 'id', 'CEPH_KEY' => 'keyfile', 'CEPH_CONF' => 'conf' }.freeze

    module_function

    # Export a snapshot to a qcow2 file. `previous` is the snapshot of the last backup, or NONE.
    def export(previous, snapshot, target)
        options = CREDENTIALS.reject {|name, _| ENV[name].to_s.empty? }.map {|name, option| "#{option}=#{ENV[name]}" }
        source = ["rbd:#{snapshot}", *options].join(':')
        return run('qemu-img', 'convert', '-f', 'raw', '-O', 'qcow2', source, target) if previous.casecmp?('NONE')

        changes = run('rbd', *options.map {|one| "--#{one}" }, 'diff', '--format=json', "--from-snap=#{previous}", snapshot)
        copy_extents(source, JSON.parse(changes), target)
    end

    # Create an overlay with only the given extents. Reading through it copies them, and marks zeroed clusters.
    def copy_extents(source, extents, target)
        run('qemu-img', 'create', '-f', 'qcow2', '-F', 'raw', '-b', source, target)
        extents.lazy.flat_map {|extent| list_reads(extent) }.each_slice(READS_PER_CALL) do |reads|
            run('qemu-io', '--copy-on-read', '-f', 'qcow2', *reads.flat_map {|read| ['-c', read] }, '-c', 'flush', target)
        end
        run('qemu-img', 'rebase', '-u', '-f', 'qcow2', '-b', '', target)
    end

    def list_reads(extent)
        last = extent['offset'] + extent['length']
        extent['offset'].step(last - 1, READ_BYTES).map {|offset| "read -q #{offset} #{[READ_BYTES, last - offset].min}" }
    end

    def run(*command)
        output, errors, status = Open3.capture3(*command)
        abort "#{command.first} failed: #{errors.empty? ? output.lines.last : errors}" unless status.success?
        output
    end

end

if File.basename($PROGRAM_NAME) == 'backup_rbd.rb'
    NebulaCephExport.export(*ARGV[1, 3])
    exit
end
