---
- name: Find what the allow-list would refuse
  nebula.ha.allow_list_info:
    version: "{{ 'one_version' | nebula.ha.setting or __preflight_facts.facts.opennebula.version }}"
    extra: "{{ 'one_allow_list_extra' | nebula.ha.setting }}"
  register: __preflight_allow_list
