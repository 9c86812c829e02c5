---
- name: Read the releases of Ceph
  nebula.ha.ceph_upgrade:
    name: "{{ inventory_hostname }}"
    release: "{{ upgrade_ceph_release | default(0) }}"
    step: check
  register: __upgrade_ceph_state
  when: inventory_hostname in __upgrade_ceph_hosts

- name: Collect what prevents Ceph's upgrade
  ansible.builtin.set_fact:
    __upgrade_ceph_refusals: >-
      {{ (__upgrade_ceph_states | selectattr('required') | list or __upgrade_ceph_states[:1]) | map(attribute='refusals') | flatten | unique
      + ['upgrade_ceph_wait_s is ' ~ upgrade_ceph_wait_s ~ ': write a whole number of seconds.']
      * (upgrade_ceph_wait_s | string is not match('[0-9]+$')) }}
  run_once: true
