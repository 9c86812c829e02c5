# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, group_updates).
# Each update carries all of a VM's rules. If two run at once, as after sg-attach and sg-detach, the older one can win.
module NebulaGroupOrder

    LOCK = Mutex.new

    # Each action has its own thread, which waits for that of the VM's previous update.
    def update_sg(id, message)
        done = Queue.new
        previous = LOCK.synchronize do
            (@group_updates ||= {}).delete_if {|_vm, update| update.closed? }
            @group_updates[id].tap { @group_updates[id] = done }
        end
        previous&.pop
        super
    ensure
        done.close
    end

end

ExecDriver.prepend(NebulaGroupOrder)
