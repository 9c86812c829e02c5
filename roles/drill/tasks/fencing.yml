---
- name: Isolate an evacuated node that runs a test VM
  run_once: true
  delegate_to: "{{ __drill_observer }}"
  vars:
    __drill_zone:
      host: "{{ __drill_observer | nebula.ha.host_address(hostvars) }}"
      port: "{{ 'one_rpc_port' | nebula.ha.setting }}"
  module_defaults:
    group/nebula.ha.zone: "{{ __drill_zone }}"
  block:
    - name: Clean up after an earlier drill
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/clean.yml"

    - name: Set the cleanup timer
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/cleanup_timer.yml"

    - name: Reserve the node so that it gets no new VMs
      ansible.builtin.command:
        argv: "{{ __drill_command + ['reserve', __drill_target] }}"
      changed_when: true

    - name: Migrate VMs off the node
      nebula.ha.evacuation:
        name: "{{ __drill_target }}"
        wait: "{{ drill_wait_s }}"
        remember: true
      register: __drill_evacuated
      failed_when: false

    - name: Restart the cleanup timer
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/cleanup_timer.yml"

    - name: Start the test VM on the node
      ansible.builtin.command:
        argv: "{{ __drill_command + ['place', __drill_target] }}"
      register: __drill_placed
      changed_when: true
      failed_when: not __drill_placed.stdout | default('')
      when: not __drill_evacuated.msg | default('')

    - name: Inject the fault
      when: __drill_placed.rc | default(1) == 0
      block:
        - name: Write the script that isolates the node
          ansible.builtin.template:
            src: isolate.sh.j2
            dest: /run/nebula-drill-isolate
            mode: "0600"
          delegate_to: "{{ __drill_target }}"

        # The delay lets this task return before the node is isolated. A reboot also removes the rule.
        - name: Isolate the node
          ansible.builtin.command:
            argv:
              - systemd-run
              - --unit={{ __drill_fault }}
              - --collect
              - --on-active=5
              - --timer-property=AccuracySec=100ms
              - --property=RuntimeMaxSec={{ drill_timeout_s | int + 30 }}
              - --property=ExecStopPost=-nft delete table inet nebula_drill
              - sh
              - /run/nebula-drill-isolate
          changed_when: true
          delegate_to: "{{ __drill_target }}"

        - name: Wait until the test VM runs on another node
          ansible.builtin.command:
            argv: "{{ __drill_command + ['failover', __drill_target] }}"
          register: __drill_failover
          changed_when: false
          failed_when: not __drill_failover.stdout | default('')

        - name: Wait until the node is reachable again
          ansible.builtin.wait_for_connection:
            timeout: "{{ drill_wait_s }}"
          delegate_to: "{{ __drill_target }}"

    - name: Save the measurement
      ansible.builtin.set_fact:
        __drill_outcome: >-
          {{ {'error': __drill_evacuated.msg} if __drill_placed is skipped
          else (__drill_placed if __drill_placed.rc else __drill_failover).stdout | from_json }}

    - name: Delete the test VM and release the node
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/clean.yml"

    # A node whose fencing has failed may need an operator first.
    - name: Migrate the node's VMs back
      when: __drill_failover.rc | default(0) == 0
      block:
        - name: Wait until the node is in service
          ansible.builtin.command:
            argv: "{{ __drill_command + ['return', __drill_target] }}"
          changed_when: false

        - name: Migrate the VMs back
          nebula.ha.evacuation:
            name: "{{ __drill_target }}"
            wait: "{{ drill_wait_s }}"
            state: returned
