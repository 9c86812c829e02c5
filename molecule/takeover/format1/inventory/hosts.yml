---
# Three hosts that run all services, and a node, as in inventories/compact of the earlier release.
frontends:
  hosts:
    one1:
      ansible_host: "{{ lab_subnet | ansible.utils.nthhost(11) }}"
    one2:
      ansible_host: "{{ lab_subnet | ansible.utils.nthhost(12) }}"
    one3:
      ansible_host: "{{ lab_subnet | ansible.utils.nthhost(13) }}"
sunstones:
  children:
    frontends: {}
caches:
  children:
    frontends: {}
balancers:
  hosts:
    one1: {}
    one2: {}
nodes:
  hosts:
    node1:
      ansible_host: "{{ lab_subnet | ansible.utils.nthhost(21) }}"
