# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, same_directory).
# Some transfer drivers begin a migration by deleting the VM's directory on the target. That is the VM's only directory if
# one node is registered twice, or if the datastore is on shared storage.
require 'open3'
require 'shellwords'

module NebulaSameDirectory

    DELETING_DRIVERS = ['ceph', 'fs_lvm_ssh', 'local', 'ssh'].freeze

    # Returns whether two hosts' paths are one directory, :unreachable if the source is, or nil if a host does not tell.
    def self.same?(source, source_path, target, target_path)
        return false if source == target

        path = target_path.shellescape
        marker, status = ssh(target, "test ! -d #{path} || mktemp -p #{path} .nebula-XXXXXXXXXXXX")
        return unless status.success?
        return false if marker.empty?

        _output, status = ssh(source, ['test', '-e', File.join(source_path, File.basename(marker))].shelljoin)
        ssh(target, ['rm', '-f', marker].shelljoin)
        { 0 => true, 1 => false, 255 => :unreachable }[status.exitstatus]
    end

    def self.ssh(host, command)
        output, _error, status = Open3.capture3('timeout', '60', 'ssh', '-n', '--', host, command)
        [output.strip, status]
    end

    # Returns why a live migration must not begin, or nil.
    def self.refusal(driver, source, target, path)
        return unless DELETING_DRIVERS.include?(driver)

        case same?(source, path, target, path)
        when true
            "#{source} and #{target} share #{path}, which the driver #{driver} would delete. " \
                'Choose another host, or give the system datastore the driver shared.'
        when nil, :unreachable then doubt(source, "#{target}:#{path}")
        end
    end

    def self.doubt(source, target)
        "It is unknown whether #{source} shares #{target}, which the migration would delete. Check its free space and SSH."
    end

    # Returns the result of a move that must not run, or nil. The other drivers' mv compares the directories itself.
    # Without its source, as in a failover, mv deletes nothing.
    def self.skip_move(driver, source, target)
        return if driver != 'local' || %r{/disk\.\d+\z}.match?(source)

        case same?(*source.split(':', 2), *target.split(':', 2))
        when true then ['SUCCESS', '-']
        when nil then ['FAILURE', doubt(source.split(':').first, target)]
        end
    end

    def do_transfer_action(id, command, *)
        case command[0].downcase[/\w+/]
        when 'premigrate'
            refusal = NebulaSameDirectory.refusal(*command[1, 4])
            return ['FAILURE', refusal] if refusal
        when 'mv'
            result = NebulaSameDirectory.skip_move(*command[1, 3])
            return result if result
        end
        super
    end

end

TransferManagerDriver.prepend(NebulaSameDirectory)
