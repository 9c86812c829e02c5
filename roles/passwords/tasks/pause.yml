---
# A node that lacks a new key would seem to have lost its storage. The pause outlasts an interrupted run, and keeps an operator's own.
- name: Pause or resume VM high availability
  ansible.builtin.command:
    argv: "{{ ['/usr/local/bin/nebula-vm-failover'] + (['pause', '--for', '604800'] if __passwords_pauses else ['resume', '--timed']) }}"
    removes: /etc/systemd/system/multi-user.target.wants/nebula-vm-failover.service
  register: __passwords_pause
  changed_when: "'HA is now' in __passwords_pause.stdout"
  run_once: true
