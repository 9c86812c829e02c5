---
# The part of site.yml that adds a Ceph host. The rest is too slow on an emulated host.
- name: Open the firewalls to the new host
  hosts: frontends
  become: true
  gather_facts: false
  roles:
    - role: nebula.ha.firewall

- name: Deploy Ceph
  hosts: store5
  become: true
  gather_facts: false
  roles:
    - role: nebula.ha.ceph_cluster
