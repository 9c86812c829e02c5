---
__backup_program: /usr/local/lib/nebula-ha/backup
__backup_directory: /etc/nebula-ha/backup
__backup_command: /usr/local/sbin/nebula-backup
__backup_frontends: "{{ 'frontends' | nebula.ha.staying }}"
__backup_frontend: "{{ inventory_hostname in __backup_frontends }}"
__backup_first: "{{ __backup_frontends | select('in', ansible_play_hosts) | first | default('') }}"
__backup_sftp: "{{ 'one_backup_repository' | nebula.ha.setting is match('sftp:') }}"
__backup_access: "{{ 'one_backup_repository' | nebula.ha.setting | nebula.ha.backup_access(one_backup_password) }}"
__backup_ready: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__backup_installed.stat', 'defined')
  | selectattr('__backup_installed.stat.exists') | map(attribute='inventory_hostname') | list }}

__backup_files: >-
  {{ lookup('nebula.ha.program', 'backup', directory=__backup_program, launchers={__backup_program ~ '/__main__.py': 'cli'})
  | combine({__backup_command: lookup('nebula.ha.template', 'nebula-backup.j2'),
  '/etc/systemd/system/nebula-backup.service': lookup('nebula.ha.template', 'nebula-backup.service.j2')}) }}
__backup_service:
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

__backup_patches:
  - nebula_backup_ids.rb
  - nebula_backup_secrets.rb
  - nebula_ceph_backup.rb
  - nebula_ceph_export.rb
  - nebula_ceph_freeze.rb
  - nebula_ceph_script.rb
  - nebula_file_export.rb
  - nebula_live_backup.rb
  - nebula_nbd_reader.rb
  - nebula_qcow2_writer.rb
  - nebula_restic_prune.rb
  - nebula_restic_upload.rb
  - nebula_sparse_copy.rb
  - nebula_stale_bitmaps.rb
  - nebula_uefi_backup.rb

# The lines that load the patches into OpenNebula's drivers.
__backup_driver_lines:
  # Full backups read running VMs through libvirt.
  - files: [tm/lib/backup_qcow2.rb]
    line: require_relative 'nebula_live_backup'
    after: ^require_relative 'backup_kvm'$
    present: "{{ 'live_backup' | nebula.ha.works_around }}"
  # Full backups remove each disk's own bitmaps.
  - files: [tm/lib/backup_qcow2.rb]
    line: require_relative 'nebula_stale_bitmaps'
    after: ^require_relative 'backup_kvm'$
    present: "{{ 'stale_bitmaps' | nebula.ha.works_around }}"
  # Full backups read a powered-off VM's files in their declared format.
  - files: [tm/lib/backup_qcow2.rb]
    line: require_relative 'nebula_file_export'
    after: ^require_relative 'backup_kvm'$
    present: "{{ 'file_export' | nebula.ha.works_around }}"
  # Backups include the UEFI variables.
  - files: [tm/lib/backup_qcow2.rb]
    line: require_relative 'nebula_uefi_backup'
    after: ^require_relative 'backup_kvm'$
    present: "{{ 'uefi_backup' | nebula.ha.works_around }}"
  # The export of Ceph disks is replaced.
  - files: [tm/lib/backup_rbd.rb]
    line: require_relative 'nebula_ceph_export'
    after: ^require 'DriverLogger'$
    present: "{{ 'ceph_export' | nebula.ha.works_around }}"
  # The repository's credentials stay out of VMs' logs.
  - files: [tm/lib/tm_action.rb]
    line: require_relative 'nebula_backup_secrets'
    present: "{{ 'backup_secrets' | nebula.ha.works_around }}"
__backup_frontend_driver_lines:
  # Ceph's driver backs up Ceph disks.
  - files: "{{ ['tm/shared', 'tm/qcow2'] | product(['prebackup', 'prebackup_live', 'postbackup', 'postbackup_live']) | map('join', '/') }}"
    line: require_relative '../lib/nebula_ceph_backup'
    before: ^_?vm_xml = STDIN.read$
    present: "{{ 'ceph_backup' | nebula.ha.works_around }}"
  # That driver recognizes a volatile disk whose TYPE is in upper case.
  - files: [tm/lib/ceph.rb]
    line: "@type = @type&.downcase"
    after: ^ *@type = disk_xml
    present: "{{ 'ceph_backup' | nebula.ha.works_around }}"
  # Full backups of Ceph disks use the replaced export, too.
  - files: [tm/lib/ceph.rb]
    line: require_relative 'nebula_ceph_script'
    present: "{{ 'ceph_export' | nebula.ha.works_around }}"
  # FS_FREEZE applies to Ceph disks.
  - files: [tm/lib/ceph.rb]
    line: require_relative 'nebula_ceph_freeze'
    present: "{{ 'ceph_freeze' | nebula.ha.works_around }}"
  # An upload reports its progress, and keeps its cache in the system datastore.
  - files: [datastore/restic/restic.rb]
    line: require_relative '../../tm/lib/nebula_restic_upload'
    present: "{{ 'restic_upload' | nebula.ha.works_around }}"
  # The restic driver checks the IDs in backup images.
  - files: [datastore/restic/restic.rb]
    line: require_relative '../../tm/lib/nebula_backup_ids'
    present: "{{ 'backup_ids' | nebula.ha.works_around }}"
  # Deleting a backup does not prune the repository.
  - files: [datastore/restic/restic.rb]
    line: require_relative '../../tm/lib/nebula_restic_prune'
    present: "{{ 'restic_prune' | nebula.ha.works_around }}"
