---
- name: Read the host's release and record
  nebula.ha.upgrade_state:
    survey: "{{ 'frontends' in group_names }}"
    database: "{{ __upgrade_database }}"
  register: __upgrade_state
  ignore_unreachable: true
  any_errors_fatal: false

- name: Plan the next action
  ansible.builtin.set_fact:
    __upgrade_plan: >-
      {{ __upgrade_states | nebula.ha.upgrade_plan(groups['frontends'], 'one_version' | nebula.ha.setting,
      ('one_kvm_settings' | nebula.ha.setting).get('OS/MACHINE', '')) }}
  run_once: true

- name: Continue on the reachable front-ends
  ansible.builtin.meta: end_host
  # If none is left, another host must report that.
  when:
    - __upgrade_plan.action != 'refuse'
    - "'frontends' not in group_names or not (__upgrade_state.version | default('') or __upgrade_record)"
