---
- name: Stop and disable the services of the leaving host
  nebula.ha.service:
    stopped: "{{ __remove_groups | nebula.ha.leaving_units }}"
