---
__backup_copy_user: nebula-backup-copy
__backup_copy_program: /usr/local/lib/nebula-ha/backup-copy
__backup_copy_directory: "{{ backup_copy_directory | trim | normpath }}"
__backup_copy_access: "{{ 'one_backup_repository' | nebula.ha.setting | nebula.ha.backup_access(one_backup_password) }}"
__backup_copy_configured: "{{ __one_backups and one_backup_password is defined }}"

__backup_copy_checks:
  - failed: "{{ not __backup_copy_configured }}"
    message: The inventory must have one_backup_repository, and the vault one_backup_password.
  - failed: "{{ group_names | intersect(('cloud' | nebula.ha.hosts).split(',')) | length > 0 }}"
    message: "{{ inventory_hostname }} is a host of the cloud: choose another for backup_copy_hosts."
  - failed: "{{ __backup_copy_configured and __backup_copy_access.host in [inventory_hostname, ansible_host | default('')] }}"
    message: "{{ inventory_hostname }} is the backup server, to which the cloud has access: choose another for backup_copy_hosts."
  - failed: "{{ __backup_copy_directory is not match('(/[A-Za-z0-9_.-]+){2,}$') }}"
    message: "backup_copy_directory is {{ backup_copy_directory }}: write a path such as /srv/copy, with only letters, digits and ._-/"
  - failed: "{{ backup_copy_keep_days | int < 1 }}"
    message: "backup_copy_keep_days is {{ backup_copy_keep_days }}: write 1 or more."
  - failed: "{{ backup_copy_keep_months | int < 0 }}"
    message: "backup_copy_keep_months is {{ backup_copy_keep_months }}: write 0 or more."
  - failed: "{{ backup_copy_bandwidth_mbit | int < 0 }}"
    message: "backup_copy_bandwidth_mbit is {{ backup_copy_bandwidth_mbit }}: write 0 or more."
__backup_copy_errors: "{{ __backup_copy_checks | selectattr('failed') | map(attribute='message') | list }}"

__backup_copy_config:
  name: "{{ inventory_hostname }}"
  directory: "{{ __backup_copy_directory }}"
  repository: "{{ 'one_backup_repository' | nebula.ha.setting }}"
  keep_days: "{{ backup_copy_keep_days | int }}"
  keep_months: "{{ backup_copy_keep_months | int }}"
  bandwidth_mbit: "{{ backup_copy_bandwidth_mbit | int }}"
  s3_key: "{{ 'one_backup_s3_key' | nebula.ha.setting }}"
  s3_secret: "{{ one_backup_s3_secret | default('', true) }}"
  s3_region: "{{ 'one_backup_s3_region' | nebula.ha.setting }}"
__backup_copy_files:
  /usr/local/sbin/nebula-backup-copy: "{{ lookup('nebula.ha.template', 'nebula-backup-copy.j2') }}"
  /etc/systemd/system/nebula-backup-copy.service: "{{ lookup('nebula.ha.template', 'nebula-backup-copy.service.j2') }}"
  /etc/systemd/system/nebula-backup-copy.timer: "{{ lookup('nebula.ha.template', 'nebula-backup-copy.timer.j2') }}"
