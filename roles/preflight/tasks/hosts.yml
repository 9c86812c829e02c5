---
# --limit skips the play that validates the inventory on the controller, so validate it here.
- name: Check the inventory of a run with --limit
  nebula.ha.preflight_inventory:
  run_once: true
  when: ansible_limit is defined

- name: Gather the facts
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/facts.yml"

# If --limit excludes all front-ends, the hosts in the run must still get the front-ends' release.
- name: Read OpenNebula's release on front-ends outside this run
  ansible.builtin.command: dpkg-query --show --showformat=${Version} opennebula
  delegate_to: "{{ item }}"
  loop: "{{ groups['frontends'] | default([]) }}"
  register: __preflight_excluded_frontends
  changed_when: false
  check_mode: false
  # Exit status 1 means that the package is not installed.
  failed_when: __preflight_excluded_frontends.rc | default(0) not in [0, 1]
  ignore_unreachable: true
  run_once: true
  when:
    - ansible_limit is defined
    - groups['frontends'] | default([]) | intersect(ansible_play_hosts_all) | length == 0
    - (__one_web_hosts + groups['balancers'] | default([])) | intersect(ansible_play_hosts_all) | length > 0

- name: Select the hosts that query the package repository, and those to probe
  ansible.builtin.set_fact:
    __preflight_queries: >-
      {{ __preflight_all | nebula.ha.asked_folders('one_version' | nebula.ha.setting, groups, __preflight_releases)
      if preflight_query_repository | bool else {} }}
    __preflight_silent: >-
      {{ __preflight_all | dict2items | selectattr('value.unreachable', 'defined') | map(attribute='key') | list
      + (__preflight_frontends | difference(ansible_play_hosts_all) if __preflight_frontends | intersect(ansible_play_hosts_all) else []) }}
  run_once: true

- name: Run the inspections that apply to the host
  ansible.builtin.include_tasks: inspect/{{ __preflight_inspection }}.yml
  loop: "{{ __preflight_inspections | dict2items | selectattr('value') | map(attribute='key') }}"
  loop_control:
    loop_var: __preflight_inspection

- name: Check that the hosts meet the requirements
  nebula.ha.preflight_machines:
    found: "{{ __preflight_all }}"
    ceph: "{{ __preflight_disks }}"
    services: "{{ dict(__preflight_nodes | zip(__preflight_nodes | map('nebula.ha.node_services'))) }}"
    plans: "{{ __preflight_plans }}"
    surveys: "{{ __preflight_surveys }}"
    allow_lists: "{{ __preflight_allow_lists }}"
    ungated_services: "{{ preflight_ungated_services }}"
    offers: "{{ dict(__preflight_queries | zip(__preflight_queries | map('extract', hostvars, ['__repository_offer']))) }}"
    elsewhere: "{{ __preflight_releases }}"
    silent: "{{ __preflight_unreachable }}"
    memory_mb: "{{ preflight_memory_mb }}"
    disk_mb: "{{ preflight_disk_mb }}"
    clock_tolerance: "{{ preflight_clock_tolerance }}"
    responding: "{{ __preflight_responding if __preflight_silent else [] }}"
  vars:
    __preflight_nodes: "{{ 'nodes' | nebula.ha.staying }}"
  register: __preflight_machines # host_address reads its addresses, and the role one its absent hosts
  run_once: true

- name: Leave out an absent host
  ansible.builtin.meta: end_host
  when: inventory_hostname in __one_absent

# After the release is known, on which the managed settings depend.
- name: Check the further settings of OpenNebula
  ansible.builtin.include_role:
    name: nebula.ha.frontend
    tasks_from: check_settings.yml
    rolespec_validate: false
    apply:
      tags: [always]
  when:
    - inventory_hostname == groups['frontends'] | select('in', ansible_play_hosts) | first | default('')
    - ('one_oned_settings' | nebula.ha.setting or 'one_monitord_settings' | nebula.ha.setting) | length > 0

- name: Show advice on the hosts
  ansible.builtin.debug:
    msg: "{{ __preflight_machines.advice | join('\n') }}"
  run_once: true
  when: __preflight_machines.advice | length > 0

- name: Select the front-ends to adopt
  ansible.builtin.add_host:
    name: "{{ item }}"
    groups: nebula_adopting
  loop: "{{ groups['frontends'] | select('in', ansible_play_hosts) }}"
  changed_when: false # changes only the inventory in memory
  when: hostvars[item].ansible_facts.adopting | default(false)

- name: Record the outdated OpenNebula packages
  ansible.builtin.set_fact:  # noqa: var-naming[no-role-prefix] - a fact that other roles read
    packages_outdated: "{{ __preflight_machines.outdated[item] }}"
    cacheable: true
  delegate_to: "{{ item }}"
  delegate_facts: true
  # recover and restore may skip this role, and Ansible evaluates loop and delegate_to before the condition.
  loop: "{{ __preflight_machines.outdated | default({}) | select('in', ansible_play_hosts) if preflight_query_repository | bool else [] }}"
  run_once: true
