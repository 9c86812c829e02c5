---
- name: Wait up to five minutes until OpenNebula has measured the datastores
  nebula.ha.datastore:
    host: "{{ datastore_address }}"
    port: "{{ datastore_port }}"
    ids: "{{ datastore_ids }}"
    template: {}
    # The packaged MONITORING_INTERVAL_DATASTORE, and time for the probe.
    capacity_wait: 330
  run_once: true
  when: "'configure' not in ansible_skip_tags"
  tags: [service]
