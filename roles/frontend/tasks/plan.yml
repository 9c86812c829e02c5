---
# Gathers the state of all front-ends and computes the zone plan. Changes nothing.
- name: Read the state of every front-end
  nebula.ha.zone_member:
    name: "{{ inventory_hostname }}"
    endpoint: "{{ frontend_endpoint }}"
    database: "{{ frontend_db_name }}"
    # In check mode, the new configuration has not been written to disk.
    stale: "{{ ansible_check_mode and __frontend_conf | default({}) is changed }}"
    outdated: "{{ ansible_facts['packages_outdated'] | default([]) | length > 0 and 'install' not in ansible_skip_tags }}"
    database_stale: "{{ __database_restart | default(false) }}"
  register: __frontend_discovered

- name: Compute the plan for the zone
  ansible.builtin.set_fact:
    __frontend_plan: "{{ __frontend_computed_plan }}"
    # Filled in by the restart step, because the restart order depends on which server is the leader at that time.
    __frontend_restarted: []
  run_once: true
