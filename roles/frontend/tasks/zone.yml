---
# The plan depends only on the hosts' observed state, never on what a run did, so the next run completes an interrupted one.
- name: Join all front-ends into one zone
  module_defaults:
    group/nebula.ha.zone:
      host: "{{ frontend_address }}"
      port: "{{ frontend_port }}"
  block:
    # The role adoption has shown its own plan.
    - name: End a check run that cannot read an adopted database yet
      ansible.builtin.meta: end_role
      when:
        - ansible_check_mode
        - >-
          groups['nebula_adopting'] | default([]) | map('extract', hostvars, ['ansible_facts', 'packages'])
          | reject('contains', 'python3-pymysql') | list | length > 0

    - name: Read all front-ends and compute the plan
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/plan.yml"

    - name: End the role if nothing is left to do
      ansible.builtin.meta: end_role
      when: __frontend_plan.steps + __frontend_plan.refuse == []

    # If the play continued without a failed host, the plan would treat that host as permanently gone.
    - name: Check that the state of every front-end was read
      ansible.builtin.fail:
        msg: >-
          {{ __frontend_dropped | join(', ') }} failed earlier in this run. Fix the error shown above, then run the playbook again.
      when: __frontend_dropped | length > 0
      run_once: true

    - name: Compare databases that would be replaced
      ansible.builtin.include_tasks: compare.yml
      when: __frontend_plan.compare | length > 0

    - name: Show the reasons for the plan
      ansible.builtin.debug:
        msg: "{{ __frontend_plan.why }}"
      run_once: true
      when: __frontend_plan.why | length > 0

    - name: Check that nothing blocks the plan
      ansible.builtin.fail:
        msg: "{{ __frontend_plan.refuse | join(' ') }}"
      run_once: true
      when: __frontend_plan.refuse | length > 0

    - name: Apply the steps of the plan in order
      ansible.builtin.include_tasks: step.yml
      loop: "{{ __frontend_plan.steps }}"
      loop_control:
        loop_var: step
        label: "{{ step.do }} {{ step.name | default(step.hosts | join(', ')) }}"

    - name: Delete the saved release of an update that has waited for a quorum
      nebula.ha.release_rollback:
        state: absent
      when: __frontend_resumed.msg is defined and not __frontend_plan.again

    - name: Prepare the database of a new zone
      ansible.builtin.include_tasks: schema.yml
      when: __frontend_plan.bootstrap and not ansible_check_mode

    - name: Compute and apply the next plan
      ansible.builtin.include_tasks: zone.yml
      when: __frontend_plan.again
