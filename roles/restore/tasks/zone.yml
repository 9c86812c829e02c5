---
- name: Check that every front-end is reachable and has the backup service
  ansible.builtin.stat:
    path: "{{ __restore_command }}"
    get_checksum: false
    get_mime: false
  register: __restore_installed
  failed_when: false
  ignore_unreachable: true
  any_errors_fatal: false

- name: Require every front-end
  ansible.builtin.fail:
    msg: >-
      Nothing was restored, because {{ __restore_not_ready | join(', ') }} is down or never got the backup service. A front-end that is left
      out would return with the old database. Repair or reinstall it and run nebula.ha.site, or use
      `-e restore_cloud=true`, which deploys new hosts.
  when: __restore_not_ready | length > 0 and not (ansible_check_mode and restore_cloud | bool)
  run_once: true

- name: Show what would happen on new hosts
  ansible.builtin.debug:
    msg: The hosts would be deployed, and then get the control plane, the images and the VMs of the backup. They have nothing to lose.
  when: __restore_not_ready | length > 0
  changed_when: true
  run_once: true

- name: Restore the control plane
  when: __restore_not_ready | length == 0
  block:
    - name: Find the most recent database
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/position.yml"

    - name: Compare the backup with the cloud
      ansible.builtin.command:
        argv: "{{ [__restore_command, 'restore-zone', 'plan', '--backup=' ~ __restore_wanted] + __restore_options }}"
      register: __restore_plan
      changed_when: false
      check_mode: false
      delegate_to: "{{ __restore_seed }}"
      run_once: true

    - name: Show what the restore changes
      ansible.builtin.debug:
        msg: "{{ (__restore_plan.stdout | from_json).lines if __restore_needed else 'The control plane is already restored.' }}"
      changed_when: ansible_check_mode and __restore_needed
      run_once: true

    - name: Replace the database on all front-ends
      ansible.builtin.include_tasks: replace.yml
      when: __restore_needed and not ansible_check_mode

    - name: Start the restored zone
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/start.yml"
      when: not ansible_check_mode

    - name: Wait until the restored zone is healthy
      nebula.ha.zone_health:
        host: "{{ 'one_address' | nebula.ha.setting }}"
        port: "{{ 'one_rpc_port' | nebula.ha.setting }}"
        wait: "{{ restore_wait_s }}"
      when: not ansible_check_mode
      run_once: true
