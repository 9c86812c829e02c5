---
# The layout of inventories/lab, with 20 nodes. resolved.yml only works on groups below `all`.
all:
  children:
    frontends:
      hosts:
        one[1:3]: {ansible_host: "{{ lab_subnet | ansible.utils.nthhost(10 + lab_number | int) }}"}
    one_web_hosts:
      children:
        frontends: {}
    balancers:
      hosts:
        lb[1:2]: {ansible_host: "{{ lab_subnet | ansible.utils.nthhost(20 + lab_number | int) }}"}
    caches:
      hosts:
        cache[1:2]: {ansible_host: "{{ lab_subnet | ansible.utils.nthhost(30 + lab_number | int) }}"}
    nodes:
      hosts:
        node[1:20]: {ansible_host: "{{ lab_subnet | ansible.utils.nthhost(100 + lab_number | int) }}"}
    share_servers:
      hosts:
        share[1:3]: {ansible_host: "{{ lab_subnet | ansible.utils.nthhost(50 + lab_number | int) }}"}
