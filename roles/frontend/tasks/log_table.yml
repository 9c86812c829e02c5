---
- name: Apply the index and the trigger of the Raft log table
  nebula.ha.zone_log_schema:
    database: "{{ frontend_db_name }}"
    user: "{{ frontend_db_user }}"
    purge_index: "{{ 'purge_index' | nebula.ha.works_around }}"
    keep_applied: "{{ 'keep_applied' | nebula.ha.works_around }}"
  throttle: 1
