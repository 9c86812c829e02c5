# frozen_string_literal: true

# Written by nebula.ha.patches (docs/snapshots.md).
# A scheduled disk snapshot does not pass the API gate, so the transfer driver holds each against the VMs' snapshots.
require 'open3'

module NebulaSnapshotQuota

    PROGRAM = '/usr/local/lib/nebula-ha/vm-snapshots/disk_quota'

    # Returns why the disk in HOST:DIRECTORY/disk.ID gets no snapshot, or nil.
    def self.refusal(id, disk)
        _output, error, status = Open3.capture3(PROGRAM, id.to_s, disk[/\d+\z/].to_s)
        error.strip.lines.last || 'The check of the quotas has failed.' unless status.success?
    rescue SystemCallError => e
        "The quotas could not be checked: #{e.message}"
    end

    def do_transfer_action(id, command, *)
        refusal = /\Asnap_create/i.match?(command[0]) && NebulaSnapshotQuota.refusal(id, command[2])
        refusal ? ['FAILURE', refusal] : super
    end

end

TransferManagerDriver.prepend(NebulaSnapshotQuota)
