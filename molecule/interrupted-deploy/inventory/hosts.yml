---
# The smallest cloud with an HA zone, because the front-ends are what a killed run can leave half configured.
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
