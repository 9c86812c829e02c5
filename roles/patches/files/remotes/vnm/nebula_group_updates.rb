# frozen_string_literal: true

require 'open3'

# Written by nebula.ha.patches (docs/upstream.md, group_updates).
# The driver deletes a running VM's rules seconds before it has written the new ones, and has no hook before that. The
# VM filter applies the groups meanwhile, and goes on doing so if the driver fails.
module NebulaGroupUpdates

    FILTER = '/usr/local/sbin/nebula-vm-filter'

    def activate(*)
        return super unless File.executable?(FILTER)

        # The driver releases its own lock halfway, so a VM's `post` and `update_sg` would undo each other.
        File.open("/run/lock/nebula-groups-#{@vm['ID']}", 'w') do |file|
            file.flock(File::LOCK_EX)
            run_filter('hold')
            super.tap { run_filter('release') }
        end
    end

    private

    # An exception would destroy a VM that has just started.
    def run_filter(action)
        output, status = Open3.capture2e('sudo', '-n', FILTER, action, :stdin_data => [@vm.vm_root.to_s].pack('m0'))
        warn output unless status.success?
    end

end

VNMMAD::SGDriver.prepend(NebulaGroupUpdates)
