---
# In an idle zone, the next record is the leader's test write, which takes up to a minute.
- name: Wait until the log record is applied
  nebula.ha.zone_member:
    name: "{{ inventory_hostname }}"
    endpoint: "{{ frontend_endpoint }}"
    database: "{{ frontend_db_name }}"
  register: __frontend_progress
  until: >-
    __frontend_progress.member.database.applied | default(0) >= __frontend_awaited | int
    or __frontend_progress.attempts > frontend_health_timeout_s | int // 3
  retries: "{{ frontend_health_timeout_s | int // 3 + 1 }}"
  delay: 3

- name: Check that writes are applied
  ansible.builtin.fail:
    msg: "Log record {{ __frontend_awaited }} is still not applied. {{ __frontend_advice }}"
  when: __frontend_progress.member.database.applied | default(0) < __frontend_awaited | int
