---
- name: Stop the backup service
  nebula.ha.service:
    stopped: [nebula-backup.service]
  when: __backup_frontend
  tags: [service]
