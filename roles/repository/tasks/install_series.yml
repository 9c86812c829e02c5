---
# Called by the role upgrade, after download_series.yml.
- name: Install the new series and migrate the configuration
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/upgrade.yml"

- name: Require the migrated configuration
  ansible.builtin.fail:
    msg: "The configuration files cannot be migrated to the new series: {{ __repository_onecfg_output }}"
  when: __repository_onecfg is not skipped and __repository_onecfg_error | length > 0

- name: Remove the packages that the new series lacks
  nebula.ha.packages:
    name: "{{ ansible_facts['packages_outdated'] | difference(__repository_successors) }}"
    state: absent
    policy_rc_d: 101
  when: ansible_facts['packages_outdated'] is not subset __repository_successors
