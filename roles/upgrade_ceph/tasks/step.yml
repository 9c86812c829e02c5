---
- name: Carry out the step {{ __upgrade_ceph_step | join(' on ') }}
  nebula.ha.ceph_upgrade:
    name: "{{ inventory_hostname }}"
    release: "{{ __upgrade_ceph_target }}"
    step: "{{ __upgrade_ceph_step[0] }}"
    wait: "{{ upgrade_ceph_wait_s }}"
  when: inventory_hostname == __upgrade_ceph_step[1]
