---
- name: Stop oned for the rollback
  ansible.builtin.systemd_service:
    name: opennebula
    state: stopped

- name: Restore the saved packages and configuration
  nebula.ha.release_rollback:
    state: restored
  register: __frontend_restored
  until: __frontend_restored.msg | default('') is not search('locked by')
  retries: 90
  delay: 10

- name: Start oned with the restored release
  nebula.ha.unit_started:
    name: opennebula
    wait: "{{ __frontend_start_timeout_s }}"

# The packages' scripts may have stopped the web interface, and the run ends before its role.
- name: Start OpenNebula's other enabled services
  ansible.builtin.shell:
    executable: /bin/bash
    cmd: >-
      set -o pipefail; find /etc/systemd/system/multi-user.target.wants -name 'opennebula-*' -xtype f -printf '%f '
      | xargs --no-run-if-empty systemctl start --no-block
  changed_when: true
