---
- name: Restore a test VM
  run_once: true
  delegate_to: "{{ __drill_observer }}"
  block:
    - name: Clean up after an earlier drill
      ansible.builtin.import_tasks: clean.yml

    - name: Set the cleanup timer
      ansible.builtin.import_tasks: cleanup_timer.yml

    - name: Back up, delete and restore the test VM
      ansible.builtin.command:
        argv: [/usr/bin/python3, -B, "{{ __drill_program }}/restore.py"]
      register: __drill_restored
      changed_when: true
      failed_when: not __drill_restored.stdout | default('')

    - name: Save the measurement
      ansible.builtin.set_fact:
        __drill_outcome: "{{ __drill_restored.stdout | from_json }}"

    - name: Delete the test VM and its backup
      ansible.builtin.import_tasks: clean.yml
