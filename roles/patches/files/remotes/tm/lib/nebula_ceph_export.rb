# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 28).
# OpenNebula's export of a Ceph disk ignores errors, and holds an increment in memory and twice in /tmp.
require_relative 'nebula_sparse_copy'

module NebulaCephExport

    # The options of QEMU and rbd, by environment variable.
    CREDENTIALS = { 'CEPH_USER' => 'id', 'CEPH_KEY' => 'keyfile', 'CEPH_CONF' => 'conf' }.freeze

    module_function

    # Export a snapshot to a qcow2 file. `previous` is the name of the last backup's snapshot, or NONE.
    def export(image, previous, snapshot, target)
        since = previous.casecmp?('NONE') ? [] : ["--from-snap=#{previous}"]
        # Only a list of whole objects comes from the object map. An exact one queries every possible object.
        lister = ['rbd', *list_options.map {|one| "--#{one}" }, 'diff', '--whole-object', '--format=json', *since, snapshot]
        NebulaSparseCopy.new(target).run(*lister) do |copy|
            read(snapshot) do |disk|
                since.empty? ? copy.write(disk) : read("#{image}@#{previous}") {|base| copy.write(disk, base) }
            end
        end
    end

    def read(snapshot, &block)
        NebulaNbdReader.serve(["rbd:#{snapshot}", *list_options].join(':'), 'raw', &block)
    end

    def list_options
        CREDENTIALS.reject {|name, _| ENV[name].to_s.empty? }.map {|name, option| "#{option}=#{ENV[name]}" }
    end

end

if File.basename($PROGRAM_NAME) == 'backup_rbd.rb'
    begin
        NebulaCephExport.export(*ARGV[0, 4])
    rescue StandardError => e
        abort "The export of #{ARGV[2]} failed: #{e.message}"
    end
    exit
end
