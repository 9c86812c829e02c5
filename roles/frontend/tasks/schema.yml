---
- name: Apply the indexes and the triggers of oned's database
  nebula.ha.zone_schema:
    database: "{{ frontend_db_name }}"
    user: "{{ frontend_db_user }}"
    purge_index: "{{ 'purge_index' | nebula.ha.works_around }}"
    scan_indexes: "{{ 'scan_indexes' | nebula.ha.works_around }}"
    keep_applied: "{{ 'keep_applied' | nebula.ha.works_around }}"
    keep_term: "{{ 'restarted_terms' | nebula.ha.works_around }}"
    watch_effects: "{{ 'missed_writes' | nebula.ha.works_around }}"
  throttle: 1
