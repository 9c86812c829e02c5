---
# Only the lab reads this file, to create the hosts. The test writes the cloud's inventory as a user does, from the README.
all:
  children:
    frontends:
      hosts:
        one1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(11) }}"
        one2:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(12) }}"
        one3:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(13) }}"
    nodes:
      children:
        frontends: {}
    nfs_servers:
      hosts:
        nas:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(60) }}"
