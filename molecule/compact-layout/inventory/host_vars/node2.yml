---
ansible_host: "{{ lab_subnet | ansible.utils.nthhost(22) }}"
