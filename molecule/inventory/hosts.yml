---
# The hosts of inventories/lab under different names, and two spare hosts that are in no group of the collection.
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
    balancers:
      hosts:
        lb1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(21) }}"
        lb2:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(22) }}"
    caches:
      hosts:
        cache1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(31) }}"
        cache2:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(32) }}"
    nodes:
      hosts:
        node1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(41) }}"
        node2:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(42) }}"
    # Set up by the lab: like a site's storage, the shared storage exists before the collection runs.
    share_servers:
      hosts:
        share1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(51) }}"
        share2:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(52) }}"
        share3:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(53) }}"
    # Spare hosts: a scenario adds one to a group of the collection with one line, and removes it again.
    spares:
      hosts:
        web1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(61) }}"
        node3:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(43) }}"
