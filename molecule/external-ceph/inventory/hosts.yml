---
# Three front-ends behind one load balancer, four nodes without BMCs, unreplicated shared storage, and Ceph.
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
    balancers:
      hosts:
        lb1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(21) }}"
    nodes:
      hosts:
        node1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(41) }}"
        node2:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(42) }}"
        node3:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(43) }}"
        node4:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(44) }}"
    share_servers:
      hosts:
        share1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(51) }}"
    ceph_servers:
      hosts:
        ceph1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(61) }}"
