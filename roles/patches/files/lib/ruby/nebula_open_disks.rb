# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, open_disks).
# oned trusts its record that a VM is off. Before the transfer driver changes or deletes such a VM's disks, a host asks
# the storage whether a QEMU has them open.
require 'open3'
require 'shellwords'
require_relative 'nebula_api'

module NebulaOpenDisks

    PROGRAM = '/usr/local/lib/nebula-ha/disk-lock/check'
    IN_USE = 3
    CHANGES = ['delete', 'mvds', 'resize', 'restore', 'snap_create', 'snap_delete', 'snap_revert'].freeze
    # HOTPLUG, DISK_SNAPSHOT, DISK_SNAPSHOT_DELETE and DISK_RESIZE act through the running QEMU. In
    # PROLOG_MIGRATE_UNKNOWN the source is down, and nothing is moved.
    EXEMPT_STATES = ['17', '57', '59', '60', '62'].freeze
    SHARED_DRIVERS = ['shared', 'qcow2'].freeze
    DISK = %r{/disk\.\d+\z}.freeze
    MONITORED = '2'
    OTHER_NODES = 2

    # Returns which disks a command endangers, or nil. A clone overwrites a file, but never an image in Ceph. A link
    # attaches a persistent image, for which libvirt has no hook.
    def self.scope(command)
        action, driver, source, target = command
        case action.downcase[/\w+/]
        when *CHANGES then 'all'
        when 'clone' then 'files' unless driver == 'ceph'
        when 'ln' then 'attached' if driver == 'ceph'
        when 'mv' then 'files' if moves?(driver, source, target)
        end
    end

    # The drivers move only a VM's whole directory, and a shared one only to another datastore.
    def self.moves?(driver, source, target)
        !DISK.match?(source) && !(SHARED_DRIVERS.include?(driver) && locate(source).last == locate(target).last)
    end

    # Returns the host and the VM's directory in HOST:PATH.
    def self.locate(argument)
        host, _colon, path = argument.partition(':')
        [host, path.squeeze('/').sub(DISK, '')]
    end

    # Returns why a command must not run, or nil.
    def self.refusal(id, command, scope)
        vm = NebulaApi.fetch(['vm.info', id.to_i, false])
        disks = select_disks(vm, scope)
        return if disks.empty?

        host, directory = locate(command[/\A(clone|ln)/i.match?(command[0]) ? 3 : 2])
        record = "<VM>#{vm.elements['ID']}<TEMPLATE>#{disks.join}</TEMPLATE></VM>"
        failures = candidates(vm, host).map do |candidate|
            _output, error, status = Open3.capture3(*build_command(candidate, scope, directory), :stdin_data => record)
            return if status.success?
            return error.strip.lines.last if status.exitstatus == IN_USE

            error.strip.lines.last
        end
        "It is unknown whether the VM's disks are open: #{failures.first}"
    rescue StandardError => e
        "It is unknown whether the VM's disks are open: #{e.message}"
    end

    def self.select_disks(vm, scope)
        return vm.get_elements('TEMPLATE/DISK[ATTACH]') if scope == 'attached'

        EXEMPT_STATES.include?(vm.text('LCM_STATE')) ? [] : vm.get_elements('TEMPLATE/DISK')
    end

    # The VM's node may be down, and an undeployed VM's host is this front-end, which is nil here. Only nodes know
    # which of them are fenced.
    def self.candidates(vm, host)
        Enumerator.new do |hosts|
            hosts << host if vm.get_elements('HISTORY_RECORDS/HISTORY/HOSTNAME').map(&:text).include?(host)
            nodes = NebulaApi.fetch(['hostpool.info']).get_elements("HOST[STATE='#{MONITORED}']/NAME").map(&:text)
            [*(nodes - [host]).sample(OTHER_NODES), nil].each {|other| hosts << other }
        end
    end

    def self.build_command(host, *arguments)
        command = [PROGRAM, *arguments]
        host ? ['ssh', '-o', 'ConnectTimeout=10', '--', host, command.shelljoin] : command
    end

    # Each operation has a thread of its own, and one check serves all its commands.
    def do_transfer_action(id, command, *)
        scope = NebulaOpenDisks.scope(command)
        return super if scope.nil? || scope == Thread.current[:nebula_closed_disks]

        if (refusal = NebulaOpenDisks.refusal(id, command, scope))
            log(id, refusal)
            return ['FAILURE', refusal]
        end
        Thread.current[:nebula_closed_disks] = scope
        super
    end

end

TransferManagerDriver.prepend(NebulaOpenDisks)
