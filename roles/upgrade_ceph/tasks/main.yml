---
- name: Plan the upgrade
  ansible.builtin.import_tasks: plan.yml

- name: End the role if Ceph has the release
  ansible.builtin.meta: end_role
  when: __upgrade_ceph_required >= __upgrade_ceph_target

# An interrupted upgrade may have left daemons down that only its end lets start.
- name: Require a healthy cloud
  ansible.builtin.include_role: {name: nebula.ha.health, rolespec_validate: false}
  vars:
    health_attempts: 3
    health_settle_s: 180
    __health_quiet: true
  when: __upgrade_ceph_states | rejectattr('installed', 'eq', __upgrade_ceph_required) | list | length == 0

- name: End a check run
  ansible.builtin.meta: end_role
  when: ansible_check_mode

- name: Ask for confirmation
  ansible.builtin.pause:
    prompt: >-
      Ceph will be upgraded from release {{ __upgrade_ceph_required }} to {{ __upgrade_ceph_target }} while the VMs run. Ceph cannot go
      back. Type yes to continue
  register: __upgrade_ceph_answer
  when: not upgrade_confirm | default(false) | bool
  run_once: true

- name: Cancel an unconfirmed upgrade
  ansible.builtin.fail:
    msg: Nothing was upgraded, because 'yes' was not entered. For unattended runs, pass -e upgrade_confirm=true
  when:
    - __upgrade_ceph_answer is not skipped
    - __upgrade_ceph_answer.user_input | default('') | trim != 'yes'
  run_once: true

- name: Prepare Ceph
  ansible.builtin.import_tasks: prepare.yml

- name: Add the Ceph repository
  ansible.builtin.include_role: {name: nebula.ha.ceph_cluster, tasks_from: repository.yml, rolespec_validate: false}
  when:
    - ('one_ceph_repository' | nebula.ha.setting) | length > 0
    - inventory_hostname in __upgrade_ceph_hosts or group_names | intersect(['frontends', 'nodes']) | length > 0

- name: Install the new packages one host at a time
  ansible.builtin.include_tasks: packages.yml
  loop: "{{ __upgrade_ceph_hosts }}"
  loop_control:
    loop_var: __upgrade_ceph_host

- name: Upgrade the daemons
  ansible.builtin.import_tasks: daemons.yml

- name: Show how the clients get the new release
  ansible.builtin.debug:
    msg: >-
      Ceph runs release {{ __upgrade_ceph_target }}. VMs and CephFS mounts keep the old libraries until you run
      nebula.ha.maintain -e maintain_host=all -e maintain_update=true
  run_once: true
