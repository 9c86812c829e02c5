---
__cli_directory: /usr/local/lib/nebula-ha/command
__cli_launchers: >-
  {{ {__cli_directory ~ '/responder': 'responder'} | combine({'/usr/local/bin/nebula-ha': 'cli'} if 'frontends' in group_names else {}) }}
__cli_code: "{{ lookup('nebula.ha.program', 'command', directory=__cli_directory, launchers=__cli_launchers, executable=true) }}"
__cli_files:
  /etc/nebula-ha/command.json: "{{ 'exporter' | nebula.ha.monitoring_config(health_probe_options) }}"
  /etc/systemd/system/nebula-status@.service: "{{ lookup('nebula.ha.template', 'nebula-status@.service.j2') }}"
  /etc/systemd/system/nebula-status.socket: "{{ lookup('nebula.ha.template', 'nebula-status.socket.j2') }}"
__cli_frontend_files:
  /usr/local/share/bash-completion/completions/nebula-ha: "{{ lookup('ansible.builtin.file', 'completion.bash', rstrip=false) }}"
