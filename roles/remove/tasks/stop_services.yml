---
- name: Stop and disable the services of the leaving host
  nebula.ha.service:
    stopped: "{{ __remove_groups | nebula.ha.leaving_units }}"

# DNS credentials often control a whole domain, and nebula.ha.passwords can replace neither them nor the ACME keys.
- name: Delete the DNS credentials and the ACME keys
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: [/etc/nebula-ha/acme, /var/lib/nebula-acme]
  when: "'balancers' in __remove_groups"
