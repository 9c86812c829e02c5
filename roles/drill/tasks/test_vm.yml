---
- name: Run a step that affects only test VMs
  run_once: true
  delegate_to: "{{ __drill_observer }}"
  block:
    - name: Clean up after an earlier drill
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/clean.yml"

    - name: Set the cleanup timer
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/cleanup_timer.yml"

    - name: Create and check the test VM
      ansible.builtin.command:
        argv: "{{ __drill_vm_commands[__drill_step] }}"
      register: __drill_checked
      changed_when: true
      failed_when: not __drill_checked.stdout | default('')

    - name: Save the measurement
      ansible.builtin.set_fact:
        __drill_outcome: "{{ __drill_checked.stdout | from_json }}"

    # What has failed the step can also fail the cleanup.
    - name: Record the measurement before the cleanup
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/record.yml"

    - name: Delete what the step has created
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/clean.yml"
