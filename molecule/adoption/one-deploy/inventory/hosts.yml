---
# Only the lab reads this inventory. The playbooks use the one that `init` writes.
frontends:
  hosts:
    one1: {ansible_host: "{{ lab_subnet | ansible.utils.nthhost(11) }}"}
    one2: {ansible_host: "{{ lab_subnet | ansible.utils.nthhost(12) }}"}
    one3: {ansible_host: "{{ lab_subnet | ansible.utils.nthhost(13) }}"}
nodes: {children: {frontends: {}}}
preinstalled_hosts: {children: {frontends: {}}}
