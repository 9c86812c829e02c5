---
# Only the lab reads this file.
nodes:
  hosts:
    one4: {ansible_host: "{{ lab_subnet | ansible.utils.nthhost(14) }}"}
