---
# Called by preflight. The refused keys follow from what this role writes.
- name: Check that no further setting is a managed one
  ansible.builtin.fail:
    msg: "{{ __frontend_conf_files | nebula.ha.refused_settings | join('\n') }}"
  when: __frontend_conf_files | nebula.ha.refused_settings | length > 0
