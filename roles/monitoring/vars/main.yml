---
__monitoring_program: /usr/local/lib/nebula-ha/monitoring
__monitoring_directory: /etc/nebula-ha/monitoring
__monitoring_follows_cli: false
__monitoring_address: "{{ 'one_address' | nebula.ha.setting }}"
__monitoring_frontends: "{{ 'frontends' | nebula.ha.staying }}"
__monitoring_evaluates: "{{ inventory_hostname in __monitoring_frontends }}"
__monitoring_servers: "{{ __monitoring_evaluates and 'one_monitoring' | nebula.ha.setting }}"

__monitoring_code: >-
  {{ lookup('nebula.ha.program', 'monitoring', directory=__monitoring_program,
  launchers={__monitoring_program ~ '/prober': 'prober', __monitoring_program ~ '/exporter': 'exporter'}) }}
__monitoring_exporter_files:
  /etc/nebula-ha/monitoring/exporter.json: "{{ 'exporter' | nebula.ha.monitoring_config(health_probe_options) }}"
  /etc/systemd/system/nebula-probes.service: "{{ lookup('nebula.ha.template', 'nebula-probes.service.j2') }}"
  /etc/systemd/system/nebula-exporter.service: "{{ lookup('nebula.ha.template', 'nebula-exporter.service.j2') }}"
  /etc/systemd/system/nebula-node-exporter.service: "{{ lookup('nebula.ha.template', 'nebula-node-exporter.service.j2') }}"
  /etc/systemd/system-preset/50-nebula-ha-monitoring.preset: "{{ lookup('ansible.builtin.file', 'monitoring.preset', rstrip=false) }}"
# These files also serve an external Prometheus and Grafana.
__monitoring_frontend_files:
  /etc/nebula-ha/monitoring/targets.json: "{{ 'targets' | nebula.ha.monitoring_config }}"
  /etc/nebula-ha/monitoring/rules.yml: "{{ lookup('ansible.builtin.file', 'rules.yml', rstrip=false) }}"
  /etc/nebula-ha/monitoring/dashboard.json: "{{ lookup('ansible.builtin.file', 'dashboard.json', rstrip=false) }}"
__monitoring_server_files:
  /etc/nebula-ha/monitoring/prometheus.yml: "{{ 'prometheus' | nebula.ha.monitoring_config }}"
  /etc/nebula-ha/monitoring/mail.tmpl: "{{ lookup('ansible.builtin.file', 'mail.tmpl', rstrip=false) }}"
  /etc/systemd/system/nebula-prometheus.service: "{{ lookup('nebula.ha.template', 'nebula-prometheus.service.j2') }}"
  /etc/systemd/system/nebula-alertmanager.service: "{{ lookup('nebula.ha.template', 'nebula-alertmanager.service.j2') }}"
__monitoring_server_secrets:
  /etc/nebula-ha/monitoring/alertmanager.yml:
    content: "{{ 'alertmanager' | nebula.ha.monitoring_config }}"
    group: nebula-alertmanager
    mode: "0640"

__monitoring_exporter_units:
  nebula-node-exporter.service:
    at_once: true
    restart: [/etc/systemd/system/nebula-node-exporter.service]
  nebula-probes.service:
    at_once: true
    restart: ["{{ __monitoring_program }}/prober", /etc/nebula-ha/monitoring/exporter.json, /etc/systemd/system/nebula-probes.service]
  nebula-exporter.service:
    at_once: true
    restart: ["{{ __monitoring_program }}/exporter", /etc/nebula-ha/monitoring/exporter.json, /etc/systemd/system/nebula-exporter.service]
__monitoring_server_units:
  nebula-alertmanager.service:
    at_once: true
    restart: [/etc/systemd/system/nebula-alertmanager.service]
    reload: [/etc/nebula-ha/monitoring/alertmanager.yml, /etc/nebula-ha/monitoring/mail.tmpl]
  nebula-prometheus.service:
    at_once: true
    restart: [/etc/systemd/system/nebula-prometheus.service]
    reload: [/etc/nebula-ha/monitoring/prometheus.yml, /etc/nebula-ha/monitoring/rules.yml]
# In the order in which they are stopped, so that stopping the exporters raises no alert.
__monitoring_all_units: "{{ __monitoring_server_units | list + __monitoring_exporter_units | list }}"
