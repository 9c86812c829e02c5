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

- name: Get the running servers to apply their logs
  vars:
    # The state of the servers whose oned runs, even if it is too busy to answer. site.yml repairs those that need a database copy.
    __frontend_active: >-
      {{ ansible_play_hosts | reject('in', __frontend_plan.join | map(attribute='name'))
      | map('extract', hostvars, ['__frontend_discovered', 'member']) | selectattr('unit', 'in', ['active', 'activating'])
      | selectattr('database.applied', 'defined') | selectattr('database.formed') }}
    __frontend_applied: "{{ __frontend_active | map(attribute='database.applied') }}"
  block:
    - name: Find large log records that a server still needs
      nebula.ha.zone_size_info:
        database: "{{ frontend_db_name }}"
        applied: "{{ __frontend_applied | min }}"
      register: __frontend_sizes
      when: inventory_hostname in __frontend_active | map(attribute='name')

    - name: Raise the limits for large log records
      ansible.builtin.include_tasks: large_records.yml
      when:
        - __frontend_large_records | length > 0
        - inventory_hostname in __frontend_active | map(attribute='name')

    - name: Replace a leader that still commits nothing
      when: inventory_hostname == __frontend_plan.leader and not ansible_check_mode
      block:
        - name: Wait until the leader commits writes
          nebula.ha.zone_health:
            agent_port: "{{ 'one_health_port' | nebula.ha.setting }}"
          register: __frontend_commits
          until: "'commits_stalled' not in __frontend_commits.codes | default([]) or __frontend_commits.attempts >= 10"
          retries: 10
          delay: 3

        - name: Restart the stalled leader
          ansible.builtin.include_tasks: steps/parts/kill.yml
          when: "'commits_stalled' in __frontend_commits.codes | default([])"

        - name: Check that the next leader commits writes
          ansible.builtin.include_tasks: await_record.yml
          vars:
            __frontend_awaited: "{{ __frontend_discovered.member.database.applied + 1 }}"
            __frontend_advice: >-
              A restart of the leader has not helped. Read /var/log/one/oned.log, and see 'Writes hang although the zone has a leader' in
              docs/runbook.md.
          when: "'commits_stalled' in __frontend_commits.codes | default([])"

    # site.yml, which runs next, restores the usual timers if the records leave no large object.
    - name: Check that the large records are applied
      ansible.builtin.include_tasks: await_record.yml
      vars:
        # Records that only the killed leader had were never acknowledged, and the next writes take their indexes.
        __frontend_awaited: "{{ (__frontend_applied + [__frontend_large_records | min]) | max }}"
        __frontend_advice: >-
          Read /var/log/one/oned.log. If the network or a server is too slow for Raft's call timeout of
          {{ __frontend_settings.RAFT.XMLRPC_TIMEOUT_MS }} ms, set one_xmlrpc_timeout_ms higher and one_election_timeout_step_ms a second
          above that, then run nebula.ha.recover again.
      when:
        - __frontend_large_records | length > 0 and not ansible_check_mode
        - inventory_hostname in __frontend_active | map(attribute='name')
