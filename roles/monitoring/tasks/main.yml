---
- name: Set up monitoring
  ansible.builtin.include_tasks:
    file: deploy.yml
  when: __one_exporters
  tags: [always]

- name: Stop the monitoring services that are disabled
  nebula.ha.service:
    stopped: "{{ __monitoring_server_units + ([] if __one_exporters else __monitoring_exporter_units) }}"
  when: not __monitoring_servers
  tags: [service]
