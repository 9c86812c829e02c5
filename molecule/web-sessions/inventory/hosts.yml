---
# Three front-ends that are also web servers and caches, two load balancers, a node, and unreplicated shared storage.
all:
  children:
    frontends:
      hosts:
        fe1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(11) }}"
        fe2:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(12) }}"
        fe3:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(13) }}"
    one_web_hosts:
      children:
        frontends: {}
    caches:
      children:
        frontends: {}
    balancers:
      hosts:
        lb1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(21) }}"
        lb2:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(22) }}"
    nodes:
      hosts:
        node1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(41) }}"
    share_servers:
      hosts:
        share1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(51) }}"
