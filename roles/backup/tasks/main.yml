---
- name: End the role if backups are disabled and their service is not installed
  ansible.builtin.meta: end_role
  when:
    - "'nebula-backup.service' not in ansible_facts['own_units'] | default(['nebula-backup.service'])"
    - not __one_backups and backup_stage != 'now'
  tags: [always]

- name: Set up or stop scheduled backups, or make one now
  ansible.builtin.include_tasks:
    file: "{{ backup_stage if __one_backups or backup_stage == 'now' else 'stop' }}.yml"
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
