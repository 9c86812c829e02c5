---
# Repairs a zone that has a quorum but commits nothing, and followers that have stopped at an unreadable record.
- name: Repair unreadable log records
  nebula.ha.zone_log_repair:
    database: "{{ frontend_db_name }}"
    peers: >-
      {{ __frontend_discovered.member.database.servers | map(attribute='endpoint') | map('ansible.builtin.urlsplit', 'hostname')
      | reject('equalto', frontend_address) }}
  throttle: 1
  when: __frontend_discovered.member.database.populated

- name: Replace a leader that still commits nothing
  when: inventory_hostname == __frontend_plan.leader and not ansible_check_mode
  block:
    - name: Wait until the leader commits writes
      nebula.ha.zone_health:
        agent_port: "{{ 'one_health_port' | nebula.ha.setting }}"
      register: __frontend_commits
      until: "'commits_stalled' not in __frontend_commits.codes | default([])"
      retries: 10
      delay: 3
  rescue:
    # SIGKILL, because during a graceful stop oned would apply its uncommitted records on the next leader's heartbeat. systemd
    # restarts it through the start guard.
    - name: Kill the stalled leader's oned # noqa: command-instead-of-module
      ansible.builtin.command: systemctl kill --kill-who=main --signal=KILL opennebula.service
      changed_when: true
      when: "'commits_stalled' in __frontend_commits.codes | default([])"

    - name: Wait until the zone has a new leader
      nebula.ha.zone_health:
        wait: "{{ frontend_health_timeout_s }}"
        until: leader
