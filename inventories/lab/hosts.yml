---
# The hosts that `make lab` creates on this machine.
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
    # Storage servers, set up by the lab before the collection runs.
    share_servers:
      hosts:
        share1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(51) }}"
        share2:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(52) }}"
        share3:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(53) }}"
