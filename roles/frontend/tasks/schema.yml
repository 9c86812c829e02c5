---
- name: Apply the indexes and the trigger of oned's database
  nebula.ha.zone_schema:
    database: "{{ frontend_db_name }}"
    user: "{{ frontend_db_user }}"
    purge_index: "{{ 'purge_index' | nebula.ha.works_around }}"
    scan_indexes: "{{ 'scan_indexes' | nebula.ha.works_around }}"
    keep_applied: "{{ 'keep_applied' | nebula.ha.works_around }}"
  throttle: 1
