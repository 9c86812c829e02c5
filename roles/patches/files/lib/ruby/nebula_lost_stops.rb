# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, lost_stops).
# oned forgets a termination or an undeployment whose driver fails. The driver therefore sends no failure, unless a
# graceful shutdown or an undeployment has reached the node and failed there. The VM keeps its state, and the HA manager
# completes the operation when the node is fenced or responds again.
module NebulaLostStops

    # While this front-end's HA manager recovers operations, the file lists the nodes on which it does.
    MANAGER = '/run/nebula-vm-failover/acts'
    SHUTDOWN = '12'
    SHUTDOWN_UNDEPLOY = '29'

    def run(*)
        catch(:nebula_lost_stop) { super }
    end

    private

    def execute_steps(steps)
        result = super
        return result unless DriverExecHelper.failed?(result) && nebula_lost_stop?

        @ssh_src&.close
        @vmm.log(@id, "The operation has failed on #{@data[:host]}. The HA manager will complete it.")
        throw :nebula_lost_stop
    end

    def nebula_lost_stop?
        state = @xml_data.elements['VM/LCM_STATE']&.text
        %i[shutdown cancel].include?(@main_action) &&
            [SHUTDOWN, SHUTDOWN_UNDEPLOY].include?(state) &&
            !nebula_refused?(state) &&
            File.readlines(MANAGER, :chomp => true).include?(@data[:host])
    rescue SystemCallError
        false
    end

    # A guest may ignore the power button, and libvirt may be down. An undeployment would then stop the guest at some
    # later time, so its owner gets the error. The network's cleanup runs only after QEMU has ended.
    def nebula_refused?(state)
        (@main_action == :shutdown || state == SHUTDOWN_UNDEPLOY) && !@data.key?(:clean_info) &&
            !@data[:failed_info].to_s.include?("Error connecting to #{@data[:host]}")
    end

end

VmmAction.prepend(NebulaLostStops)
