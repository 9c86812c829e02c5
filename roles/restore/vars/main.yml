---
__restore_command: /usr/local/sbin/nebula-backup
__restore_block: /etc/systemd/system/opennebula.service.d/nebula-restore.conf
__restore_frontends: "{{ 'frontends' | nebula.ha.staying }}"
__restore_vm: "{{ restore_vm | string | trim }}"
__restore_zone: "{{ restore_control_plane | bool or restore_cloud | bool }}"
__restore_options: "{{ ['--whole'] if restore_cloud | bool else [] }}"

__restore_not_ready: >-
  {{ __restore_frontends | reject('in', ansible_play_hosts | map('extract', hostvars) | selectattr('__restore_installed.stat', 'defined')
  | selectattr('__restore_installed.stat.exists') | map(attribute='inventory_hostname') | list) | list }}
__restore_reachable: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__restore_jobs.rc', 'defined') | map(attribute='inventory_hostname')
  | list }}
# A front-end on which a restore is running comes first.
__restore_worker: >-
  {{ (__restore_reachable | map('extract', hostvars) | selectattr('__restore_jobs.stdout') | map(attribute='inventory_hostname') | list
  + __restore_reachable) | first }}
__restore_resource_errors: >-
  {{ groups['frontends'] | map('extract', hostvars) | selectattr('__resources_result.failures', 'defined')
  | map(attribute='__resources_result.failures') | first | default([]) }}
__restore_dump_errors: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__restore_dump_error', 'defined') | map(attribute='__restore_dump_error')
  | list }}

__restore_seed: "{{ __restore_source.name }}"
# An interrupted restore is finished first, and "latest" does not move on to the backups of an unconfirmed one.
__restore_wanted: >-
  {{ __restore_source.prepared or (__restore_source.restored if restore_backup | string == 'latest' else '') or restore_backup | string }}
__restore_backup: "{{ (__restore_plan.stdout | from_json).backup }}"
__restore_needed: "{{ __restore_source.prepared | length > 0 or __restore_source.restored != __restore_backup }}"

__restore_arguments: >-
  {{ ['restore-zone', 'finish', '--backup=' ~ __restore_backup] + __restore_options if __restore_zone
  else (['confirm'] if restore_confirm | bool else ['restore-vm', '--backup=' ~ restore_backup])
  + (['--dry-run'] if ansible_check_mode else []) + (['--', __restore_vm] if __restore_vm else []) }}
__restore_reminder: >-
  HA, fencing and the pruning of backups are paused. Check the VMs and nebula.ha.health, then run: nebula.ha.restore -e restore_confirm=true

__restore_enforces_by_default: >-
  {{ restore_cloud | bool and 'one_allow_list' | nebula.ha.setting(as_given=true) == 'auto'
  and 'one_allow_list' | nebula.ha.setting == 'enforce' }}
__restore_unlisted: "{{ __restore_allow_list.unlisted | default({}) | list + [__restore_allow_list.error | default('')] | select | list }}"
__restore_allow_list_advice: >-
  The restored cloud enforces the allow-list. Tenants' stored values stay in effect, but new requests with the following are refused.
  `nebula-ha unlisted` names the objects. To admit them, set one_allow_list_extra or one_allow_list: record, and run nebula.ha.site.

__restore_files: "{{ [restore_list, restore_file, restore_to, restore_filesystem] is any }}"
__restore_file_arguments:
  - --backup={{ restore_backup }}
  - --filesystem={{ restore_filesystem }}
  - --
  - "{{ __restore_vm }}"
  - "{{ restore_list or restore_file }}"
# Ansible would resolve a relative path against the collection's playbooks.
__restore_target: "{{ [lookup('ansible.builtin.env', 'PWD'), restore_to | string | expanduser] | path_join }}"
