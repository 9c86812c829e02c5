---
- name: Set the datastores' transfer driver
  nebula.ha.datastore:
    host: "{{ datastore_address }}"
    port: "{{ datastore_port }}"
    ids: "{{ datastore_ids }}"
    template:
      TM_MAD: "{{ datastore_tm_mad }}"
  run_once: true
  # The driver needs the shared storage, which a run that skips `configure` has not mounted.
  when: "'configure' not in ansible_skip_tags"
  tags: [service]
