---
- name: Check what the new release would break
  ansible.builtin.include_role: {name: nebula.ha.repository, tasks_from: check.yml, rolespec_validate: false}

- name: Show what the upgrade would do
  ansible.builtin.debug:
    msg: >-
      The cloud would be upgraded from OpenNebula {{ __upgrade_plan.source }} to {{ ansible_facts['one_release'] }}. The API would be
      closed for some minutes, while the VMs keep running. A check run does not rehearse the migration.
  changed_when: true
  when: ansible_check_mode
  run_once: true

- name: End a check run
  ansible.builtin.meta: end_play
  when: ansible_check_mode

- name: Ask for confirmation
  ansible.builtin.pause:
    prompt: >-
      The cloud will be upgraded from OpenNebula {{ __upgrade_plan.source }} to {{ ansible_facts['one_release'] }}, and its API will be
      closed for some minutes. A finished upgrade cannot be undone. Type yes to continue
  register: __upgrade_answer
  when: not upgrade_confirm | bool
  run_once: true

- name: Cancel an unconfirmed upgrade
  ansible.builtin.fail:
    msg: Nothing was upgraded, because 'yes' was not entered. For unattended runs, pass -e upgrade_confirm=true
  when:
    - __upgrade_answer is not skipped
    - __upgrade_answer.user_input | default('') | trim != 'yes'
  run_once: true

- name: Upgrade the front-ends
  module_defaults:
    group/nebula.ha.zone:
      host: "{{ __upgrade_address }}"
      port: "{{ __upgrade_port }}"
    nebula.ha.upgrade_database:
      database: "{{ __upgrade_database }}"
  block:
    - name: Save the old release and download the new one
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/prepare.yml"

    - name: Rehearse the migration on a follower
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/rehearse.yml"

    - name: Stop the zone, migrate it, and try it without a leader
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/migrate.yml"
  rescue:
    - name: Note the cause of the failure
      ansible.builtin.set_fact:
        __upgrade_error: >-
          {{ [inventory_hostname ~ ':', ansible_failed_result.msg | default('see the error above.'),
          ansible_failed_result.stderr_lines | default([]) | last | default('')] | select | join(' ')
          if ansible_failed_result is defined else '' }}

    - name: Keep all front-ends in the run, for the way back
      ansible.builtin.meta: clear_host_errors
