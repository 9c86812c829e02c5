---
- name: Remove leaving front-ends from the zone
  when: __remove_hosts | intersect(remove_frontends) | length > 0
  block:
    - name: Check which front-ends are reachable
      ansible.builtin.ping:
      ignore_unreachable: true
      register: __remove_ping

    # The remaining front-ends delete the zone entry of an unreachable one.
    - name: Skip unreachable front-ends
      ansible.builtin.meta: end_host
      when: __remove_ping.unreachable | default(false)

    - name: Stop leaving front-ends and delete their zone entries
      ansible.builtin.include_role:
        name: nebula.ha.frontend
        tasks_from: leave.yml
      vars:
        frontend_remove_servers: "{{ __remove_hosts }}"
