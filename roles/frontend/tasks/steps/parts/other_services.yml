---
# The packages' scripts may have stopped the web interface, whose role runs only after the last front-end, if at all.
- name: Start OpenNebula's other enabled services
  ansible.builtin.shell:
    executable: /bin/bash
    cmd: >-
      set -o pipefail; find /etc/systemd/system/multi-user.target.wants -name 'opennebula-*' -xtype f -printf '%f '
      | xargs --no-run-if-empty systemctl start --no-block
  changed_when: true
