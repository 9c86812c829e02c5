# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, repeated_deploy).
# After a failed start, the driver destroys the domain and removes its network. That must spare a VM that ran before.
module NebulaRepeatedDeploy

    def run(steps, *rest)
        runs = %i[deploy restore].include?(@main_action) && nebula_runs?
        super(runs ? steps.map {|step| step.except(:fail_actions) } : steps, *rest)
    end

    private

    # libvirt's file answers even while libvirtd is stopped.
    def nebula_runs?
        options = { :ssh_stream => @ssh_src, :respond => false, :stdin => '', :no_extra_params => true }
        _result, names = @vmm.do_action('/run/libvirt/qemu', @id, @data[:host], '/bin/ls', options)
        names.to_s.split.include?("one-#{@id}.pid")
    end

end

VmmAction.prepend(NebulaRepeatedDeploy)
