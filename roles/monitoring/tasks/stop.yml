---
- name: Stop the monitoring services
  nebula.ha.service:
    stopped: "{{ __monitoring_all_units }}"
  tags: [service]
