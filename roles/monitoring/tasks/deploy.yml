---
- name: Select the host's health probes
  ansible.builtin.import_role:
    name: nebula.ha.health
    tasks_from: options.yml
    rolespec_validate: false
  tags: [always]

- name: Install and start the exporters
  nebula.ha.service:
    packages: >-
      {{ ['prometheus-node-exporter']
      + (['prometheus', 'prometheus-alertmanager', 'libjs-chart.js', 'ca-certificates'] if __monitoring_servers else []) }}
    users: "{{ ['nebula-exporter'] + (['nebula-alertmanager'] if __monitoring_servers else []) }}"
    files: >-
      {{ __monitoring_code | combine(__monitoring_exporter_files, __monitoring_frontend_files if __monitoring_evaluates else {},
      __monitoring_server_files if __monitoring_servers else {}) }}
    obsolete:
      - "{{ __monitoring_program }}/lib-*"
    units: "{{ __monitoring_units }}"
  register: __monitoring_service
  tags: ["{{ ['install', 'configure', 'service'] | difference(ansible_skip_tags) }}"]

# In check mode, the packages that provide the group and amtool may be missing.
- name: Start Prometheus and Alertmanager
  when: __monitoring_servers and not (ansible_check_mode and __monitoring_service.missing | default([]) | length > 0)
  block:
    - name: Configure Alertmanager
      ansible.builtin.copy:
        content: "{{ 'alertmanager' | nebula.ha.monitoring_config }}"
        dest: "{{ __monitoring_directory }}/alertmanager.yml"
        owner: root
        group: nebula-alertmanager
        mode: "0640"
        validate: amtool check-config %s
      diff: false
      no_log: true
      tags: [configure]

    - name: Start or reload Prometheus and Alertmanager
      nebula.ha.service:
        units:
          nebula-alertmanager.service:
            at_once: true
            restart: [/etc/systemd/system/nebula-alertmanager.service]
            reload: ["{{ __monitoring_directory }}/alertmanager.yml", "{{ __monitoring_directory }}/mail.tmpl"]
          nebula-prometheus.service:
            at_once: true
            restart: [/etc/systemd/system/nebula-prometheus.service]
            reload: ["{{ __monitoring_directory }}/prometheus.yml", "{{ __monitoring_directory }}/rules.yml"]
      tags: [service]

- name: Wait until the monitoring services respond
  nebula.ha.unit_ready:
    units: ["{{ item.key }}"]
    url: "{{ item.value }}"
    timeout: 120
  loop: "{{ __monitoring_urls | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
  vars:
    __monitoring_urls: >-
      {{ {'nebula-probes.service': 'http://' ~ __monitoring_address ~ ':2642/probes'}
      | combine({'nebula-alertmanager.service': 'http://' ~ __monitoring_address ~ ':2646/-/ready',
      'nebula-prometheus.service': 'http://127.0.0.1:2645/-/ready'} if __monitoring_servers else {}) }}
  when: not ansible_check_mode
  tags: [service]
