---
- name: Cancel an earlier cleanup timer
  nebula.ha.service:
    stopped: ["{{ __drill_cleanup }}.timer", "{{ __drill_cleanup }}.service"]

- name: Set a timer that cleans up if the controller is lost
  ansible.builtin.command:
    argv: >-
      {{ ['systemd-run', '--unit=' ~ __drill_cleanup, '--collect', '--on-active=' ~ __drill_cleanup_s]
      + ['--property=Restart=on-failure', '--property=RestartSec=60'] + __drill_command + ['clean'] }}
  changed_when: true
