---
- name: Ask for confirmation
  ansible.builtin.pause:
    prompt: "{{ __upgrade_debian_warning }} Type yes to continue"
  register: __upgrade_debian_answer
  when: not __upgrade_debian_resumes and not upgrade_confirm | default(false) | bool
  run_once: true

- name: Cancel an unconfirmed upgrade
  ansible.builtin.fail:
    msg: Nothing was upgraded, because 'yes' was not entered. For unattended runs, pass -e upgrade_confirm=true
  when:
    - __upgrade_debian_answer is not skipped
    - __upgrade_debian_answer.user_input | default('') | trim != 'yes'
  run_once: true

- name: Record the beginning of the upgrade
  nebula.ha.debian_upgrade:
    phase: "{{ 'planned' if inventory_hostname in __upgrade_debian_plan.packages else 'current' }}"
    step: "{{ __upgrade_debian_plan.step }}"
  when: __upgrade_debian_state.record is none

- name: Prepare the hosts for differing releases
  when: __upgrade_debian_plan.packages | length > 0
  block:
    - name: Prepare Ceph
      ansible.builtin.include_role: {name: nebula.ha.upgrade_ceph, tasks_from: prepare.yml, rolespec_validate: false}
      vars:
        upgrade_ceph_release: "{{ __upgrade_debian_found.ceph_release }}"

    - name: Prepare the node
      ansible.builtin.include_role: {name: nebula.ha.kvm_node, tasks_from: upgrade_prepare.yml, rolespec_validate: false}
      when: "'nodes' in group_names"

- name: Select the hosts that need the new packages
  ansible.builtin.add_host:
    name: "{{ item }}"
    groups: [nebula_debian_packages]
  loop: "{{ __upgrade_debian_plan.packages }}"
  changed_when: false # an in-memory group does not change the host

- name: Select the remaining plays
  ansible.builtin.group_by:
    key: "{{ item }}"
  loop: "{{ ['nebula_debian_finishes'] + ['nebula_debian_configures'] * (not __upgrade_debian_plan.is_configured) }}"
  changed_when: false # an in-memory group does not change the host
