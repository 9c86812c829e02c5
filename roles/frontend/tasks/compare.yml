---
# Checks the databases that would be overwritten for unique data, then completes the plan.
- name: Find rows that exist only in the local database
  nebula.ha.database_compare:
    source: "{{ __frontend_plan.seed_address }}"
    database: "{{ frontend_db_name }}"
    timeout: "{{ frontend_db_copy_timeout_s }}"
  register: __frontend_compared
  when: inventory_hostname in __frontend_plan.compare

- name: Record the comparison in the front-end's state
  ansible.builtin.set_fact:
    __frontend_discovered:
      member: >-
        {{ __frontend_discovered.member | combine({'own': __frontend_compared.own, 'apart': __frontend_compared.apart,
        'acted': __frontend_compared.acted}) }}
  when: inventory_hostname in __frontend_plan.compare

- name: Update the plan after the comparison
  ansible.builtin.set_fact:
    __frontend_plan: "{{ __frontend_computed_plan }}"
  run_once: true
