---
# Brings an interrupted run to the old release or past the opening of the API, and selects the plays that follow.
- name: Reject a partial run
  ansible.builtin.fail:
    msg: Nothing was changed, because an upgrade needs all hosts and all steps. Leave out --limit, --tags and --skip-tags.
  when: ansible_limit is defined or not __one_complete_run
  run_once: true
  tags: [always]

# The playbook selects its plays before Ansible reads the inventory's variables.
- name: Reject the choice of another upgrade in the inventory
  ansible.builtin.fail:
    msg: Nothing was changed, because upgrade_debian or upgrade_ceph is set in the inventory. Remove it there, and pass it with -e.
  when: upgrade_debian is defined or upgrade_ceph | default(false) | bool
  run_once: true

- name: Reject an invalid time limit
  ansible.builtin.fail:
    msg: "{{ item }} is {{ lookup('ansible.builtin.vars', item) }}: write a whole number of seconds."
  when: lookup('ansible.builtin.vars', item) | string is not match('[0-9]+$')
  loop: [upgrade_wait_s, upgrade_operation_wait_s]
  run_once: true

- name: Read the state of the upgrade
  ansible.builtin.import_tasks: read.yml

- name: Continue an interrupted run
  when: __upgrade_plan.action in ['undo', 'elect', 'finish']
  block:
    - name: Show what an earlier run has left
      ansible.builtin.debug:
        msg: "{{ __upgrade_plan.says }}"
      changed_when: ansible_check_mode
      run_once: true

    - name: Finish or undo the change of the zone
      ansible.builtin.include_tasks: settle.yml
      when: not ansible_check_mode

- name: Read the state after the return to the old release
  ansible.builtin.include_tasks: read.yml
  when: __upgrade_plan.action == 'undo' and not ansible_check_mode

- name: Check that nothing blocks the upgrade
  ansible.builtin.fail:
    msg: "The upgrade cannot proceed. {{ __upgrade_plan.says | join(' ') }}"
  when: __upgrade_plan.action == 'refuse'
  run_once: true

- name: Show the cloud's release
  ansible.builtin.debug:
    msg: "{{ __upgrade_plan.says }}"
  when: __upgrade_plan.action in ['nothing', 'start']
  run_once: true

- name: Select the plays of a new upgrade
  ansible.builtin.group_by:
    key: nebula_upgrade_starts
  changed_when: false # an in-memory group does not change the host
  when: __upgrade_plan.action == 'start'
