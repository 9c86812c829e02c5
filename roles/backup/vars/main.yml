---
__backup_program: /usr/local/lib/nebula-ha/backup
__backup_uploader: /usr/local/lib/nebula-ha/block-backup
__backup_directory: /etc/nebula-ha/backup
__backup_command: /usr/local/sbin/nebula-backup
__backup_frontends: "{{ 'frontends' | nebula.ha.staying }}"
__backup_frontend: "{{ inventory_hostname in __backup_frontends }}"
__backup_first: "{{ __backup_frontends | select('in', ansible_play_hosts) | first | default('') }}"
__backup_sftp: "{{ 'one_backup_repository' | nebula.ha.setting is match('sftp:') }}"
__backup_copies: "{{ groups['backup_copy_hosts'] | default([]) | sort }}"
__backup_access: "{{ 'one_backup_repository' | nebula.ha.setting | nebula.ha.backup_access(one_backup_password) }}"
__backup_ready: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__backup_installed.stat', 'defined')
  | selectattr('__backup_installed.stat.exists') | map(attribute='inventory_hostname') | list }}

__backup_uploader_files: >-
  {{ lookup('nebula.ha.program', 'block_backup', directory=__backup_uploader, launchers={__backup_uploader ~ '/__main__.py': 'cli'}) }}
__backup_files: >-
  {{ lookup('nebula.ha.program', 'backup', directory=__backup_program,
  launchers={__backup_program ~ '/__main__.py': 'cli', __backup_program ~ '/driver.py': 'driver'})
  | combine({__backup_command: lookup('nebula.ha.template', 'nebula-backup.j2'),
  '/etc/sudoers.d/nebula-ha-backup': {'content': lookup('nebula.ha.template', 'sudoers.j2'), 'mode': '0440'},
  '/etc/systemd/system/nebula-backup.service': lookup('nebula.ha.template', 'nebula-backup.service.j2')}) }}
__backup_service:
  # rclone reads the receipts of protected copies from S3.
  packages: "{{ ['qemu-utils', 'restic'] + (['rclone'] if __backup_copies and not __backup_sftp else []) }}"
  files: "{{ __backup_files }}"
  secrets:
    /etc/nebula-ha/backup/config.json: "{{ lookup('nebula.ha.template', 'config.json.j2') }}"
  units:
    nebula-backup.service:
      at_once: true
      restart: "{{ [__backup_directory ~ '/config.json'] + __backup_files | list }}"
__backup_ssh:
  files:
    /etc/ssh/ssh_config.d/nebula-backup.conf: "{{ lookup('nebula.ha.template', 'ssh.conf.j2') }}"
  secrets:
    /etc/nebula-ha/backup/ssh_key:
      content: "{{ __backup_access.private_key }}"
      owner: oneadmin
      group: oneadmin

# The step of rekey.yml: add or revoke.
__backup_rekey_step: add
