# frozen_string_literal: true

require 'open3'

# Written by nebula.ha.patches (docs/upstream.md, defect 51).
# Every 5 s, two probes each start Ruby and three virsh processes per VM, usually to report nothing. One virsh call for
# the whole node, at the same interval, shows whether there is anything to report.
module NebulaIdleProbes

    STATES = ['virsh', '--connect', 'qemu:///system', '--readonly', 'domstats', '--state'].freeze
    # The driver's record of a command that runs in a guest.
    GUEST_COMMANDS = '/var/run/one/one-[0-9]*'
    # The state probe also sends the periodic full report.
    MAX_PAUSE_S = 60

    def run_probes
        return [0, +''] if @path.end_with?('vm/execution') && Dir.glob(GUEST_COMMANDS).empty?
        return super unless @path.end_with?('vm/status')

        watch_states
        return [0, +''] unless @runs_due.positive? || monotonic_time - @probed_at >= MAX_PAUSE_S

        super.tap do |status, _output|
            @runs_due = status.zero? ? @runs_due - 1 : runs_to_settle
            @probed_at = monotonic_time
            # The probe may have seen a state that has passed by the next interval.
            watch_states
        end
    end

    private

    def watch_states
        states = read_states
        if states.nil? || @states.nil? || (domains(@states) - domains(states)).any?
            @runs_due = runs_to_settle
        elsif states != @states
            @runs_due = [@runs_due, 1].max
        end
        @states = states
    end

    def domains(states)
        states.map {|state| state.lines.first }
    end

    def read_states
        output, _errors, status = Open3.capture3(*STATES)
        output.b.split("\n\n").sort if status.success?
    rescue SystemCallError
        nil
    end

    # The probe reports a VM as powered off only after it has missed it several times.
    def runs_to_settle
        VirtualMachineDB.load_conf('kvm', nil, {})[:times_missing] + 1
    end

    def monotonic_time
        Process.clock_gettime(Process::CLOCK_MONOTONIC)
    end

end

ProbeRunner.prepend(NebulaIdleProbes)
