---
__backup_program: /usr/local/lib/nebula-ha/backup
__backup_directory: /etc/nebula-ha/backup
__backup_command: /usr/local/sbin/nebula-backup
__backup_frontends: "{{ 'frontends' | nebula.ha.staying }}"
__backup_frontend: "{{ inventory_hostname in __backup_frontends }}"
__backup_first: "{{ __backup_frontends | select('in', ansible_play_hosts) | first | default('') }}"
__backup_sftp: "{{ 'one_backup_repository' | nebula.ha.setting is match('sftp:') }}"
__backup_access: "{{ 'one_backup_repository' | nebula.ha.setting | nebula.ha.backup_access(one_backup_password) }}"
__backup_corrections: [backup_ids, backup_secrets, ceph_backup, ceph_export, live_backup, stale_bitmaps]
__backup_driver_copies: "{{ __backup_drivers.results | selectattr('stat.exists') | map(attribute='item') | list }}"
__backup_ready: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__backup_installed.stat', 'defined')
  | selectattr('__backup_installed.stat.exists') | map(attribute='inventory_hostname') | list }}

__backup_files: >-
  {{ lookup('nebula.ha.program', 'backup', directory=__backup_program, launchers={__backup_program ~ '/__main__.py': 'cli'})
  | combine({__backup_command: lookup('ansible.builtin.template', 'nebula-backup.j2'),
  '/etc/systemd/system/nebula-backup.service': lookup('ansible.builtin.template', 'nebula-backup.service.j2')}) }}
