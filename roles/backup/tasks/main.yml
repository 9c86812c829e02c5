---
- name: Set up scheduled backups, or make one now
  ansible.builtin.include_tasks:
    file: "{{ backup_of }}.yml"
  when: __one_backups or backup_of == 'now'
  tags: [always]

- name: Stop the backup service if backups are disabled
  nebula.ha.service:
    stopped: [nebula-backup.service]
  when: not __one_backups and __backup_frontend
  tags: [service]
