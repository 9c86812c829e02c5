---
# Load balancers and spare hosts. tests/test_members.py adds an inventory line for each current front-end.
all:
  children:
    balancers:
      hosts:
        lb1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(21) }}"
        lb2:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(22) }}"
    spares:
      hosts:
        fe1:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(11) }}"
        fe2:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(12) }}"
        fe3:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(13) }}"
        fe4:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(14) }}"
        fe5:
          ansible_host: "{{ lab_subnet | ansible.utils.nthhost(15) }}"
