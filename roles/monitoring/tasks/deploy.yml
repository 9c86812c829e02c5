---
- name: Select the host's health probes
  ansible.builtin.import_role:
    name: nebula.ha.health
    tasks_from: options.yml
    rolespec_validate: false
  when: health_probe_options is undefined or not __monitoring_follows_cli
  tags: [always]

- name: Install and start the monitoring services
  nebula.ha.service:
    packages: >-
      {{ ['prometheus-node-exporter']
      + (['prometheus', 'prometheus-alertmanager', 'libjs-chart.js', 'ca-certificates'] if __monitoring_servers else []) }}
    users: "{{ ['nebula-exporter'] + (['nebula-alertmanager'] if __monitoring_servers else []) }}"
    files: >-
      {{ __monitoring_code | combine(__monitoring_exporter_files, __monitoring_frontend_files if __monitoring_evaluates else {},
      __monitoring_server_files if __monitoring_servers else {}) }}
    secret_files: "{{ __monitoring_server_secrets if __monitoring_servers else {} }}"
    validate:
      /etc/nebula-ha/monitoring/alertmanager.yml: amtool check-config %s
    units: "{{ __monitoring_exporter_units | combine(__monitoring_server_units if __monitoring_servers else {}) }}"
    stopped: "{{ [] if __monitoring_servers else __monitoring_server_units | list }}"
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Wait until the monitoring services respond
  nebula.ha.unit_ready:
    units: "{{ __monitoring_urls | list }}"
    urls: "{{ __monitoring_urls.values() | list }}"
    timeout: 120
  vars:
    __monitoring_urls: >-
      {{ {'nebula-probes.service': 'http://' ~ __monitoring_address ~ ':2642/probes'}
      | combine({'nebula-alertmanager.service': 'http://' ~ __monitoring_address ~ ':2646/-/ready',
      'nebula-prometheus.service': 'http://127.0.0.1:2645/-/ready'} if __monitoring_servers else {}) }}
  when: not ansible_check_mode
  tags: [service]
