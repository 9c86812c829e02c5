# frozen_string_literal: true

# Written by nebula.ha (docs/backup.md, "The repository").
# OpenNebula's restores expect a qcow2 file, while the program block_backup saves a Ceph disk as a directory of segments.
require 'json'
require 'rexml/document'
require 'shellwords'

module NebulaResticBlocks

    DISK = %r{\A(/run/one/backup-view/[\w./@+-]+)/disk\.(\d+)\.0\z}.freeze
    # For each file of restic's archive. An SFTP server has no Ruby or Python.
    UNPACK = <<~'SCRIPT'
        name=${TAR_FILENAME##*/}
        case $name in
            map.json) exec cat >map.json ;;
            *[!0-9]*) exit 1 ;;
        esac
        echo "$TAR_SIZE" >>sizes
        exec dd of=raw bs=64K seek=$((name * 64)) iflag=fullblock conv=sparse,notrunc status=none
    SCRIPT

    # Return the script that converts the output of a `restic dump` to a qcow2 file.
    def self.convert_sh(dump, target)
        work = "#{target}.parts".shellescape
        <<~SCRIPT
            set -e -o pipefail
            install -d #{work}
            cd #{work}
            trap #{"rm -rf #{work}".shellescape} EXIT
            : >raw >sizes
            # The driver tries again if restic's own status says that the repository is locked.
            #{dump} | tar --extract --to-command=#{UNPACK.shellescape} || exit $((PIPESTATUS[0] == 11 ? 11 : 1))
            if ! jq -e --slurpfile sizes sizes '.format == 1 and ([.ranges[] | .[1] - .[0]] | add) == ($sizes | add)' map.json >/dev/null; then
                echo 'The backup lacks a part of the disk' >&2
                exit 1
            fi
            truncate --size="$(jq .size map.json)" raw
            qemu-img convert -f raw -O qcow2 raw #{target.shellescape}
        SCRIPT
    end

    # The RBD image of a volatile disk can hold a qcow2 file, which a restored raw image must not show to the guest.
    module NestedQcow2

        # The VM's record decides, because a guest can write any header into a raw disk. For other datastores,
        # OpenNebula's own restore in place needs the RBD image as it was.
        def pull_chain(snapshots, index, host = nil, *)
            paths = super
            return paths unless safe_get("#{@prefix}TEMPLATE/NEBULA_HA_PRUNES", 'NO') == 'YES'

            record = read_other(snapshots.last, paths[:other], host, /\Avm\.xml\z/).unpack1('m')
            @is_nested = REXML::Document.new(record).get_elements('VM/TEMPLATE/DISK').any? do |disk|
                ['DISK_ID', 'DISK_TYPE', 'DRIVER'].map {|name| disk.text(name).to_s.downcase } == [index.to_s, 'rbd', 'qcow2']
            end
            paths
        end

        # The downloader calls this after it has merged any increments.
        def downloader_commands(path, directory)
            return super unless @is_nested

            outer = { :driver => 'qcow2', :file => { :driver => 'file', :filename => path } }
            inner = { :driver => 'qcow2', :backing => nil, :file => outer }
            result = repo_command('unwrap', ['qemu-img', 'convert', '-O', 'qcow2', "json:#{inner.to_json}", "#{path}.inner"].shelljoin)
            raise StandardError, "Cannot convert the volatile disk: #{result.stderr}" unless result.code.zero?

            super("#{path}.inner", directory)
        end

    end

    # Each backend's class has its own downloader_commands, which a module of Restic would not wrap.
    def initialize(*)
        extend NestedQcow2
        super
    end

    private

    def pull_disks(disks, host, directory = nil, *)
        snapshot, paths = disks[:by_snap].first
        return super unless disks[:uniq].one? && (disk = DISK.match(paths.first))

        dump = restic("dump '#{snapshot}' '#{disk[1]}/blocks.#{disk[2]}'", 'quiet' => nil)
        script = NebulaResticBlocks.convert_sh(dump, "#{directory}/disk.#{disk[2]}.0")
        result = run_with_lock_retry('pull_disks', "#{resticenv_sh}\n#{script}", host, :delay => 15)
        raise StandardError, "Cannot download disk #{disk[2]}: #{result.stderr}" unless result.code.zero?
    end

end

Restic.prepend(NebulaResticBlocks)
