---
# The repository accepts both passwords and both SSH keys until every host has the new ones.
- name: Install rclone, which lists the repositories in a bucket
  nebula.ha.packages:
    name: [rclone]
    install_recommends: false
  when: inventory_hostname == __backup_first and not __backup_sftp and __backup_rekey_step == 'add'

# The role's own check tolerates a failure, which would leave the datastore with the old password.
- name: Require that the backup datastore has the new password
  ansible.builtin.command:
    argv: ["{{ __backup_command }}", check]
  changed_when: false
  when: inventory_hostname == __backup_first and __backup_rekey_step == 'revoke'

# OpenNebula's driver keeps the password with which a backup or restore began.
- name: Wait for the running backups and restores
  nebula.ha.leader_operations:
    host: "{{ 'one_address' | nebula.ha.setting }}"
    port: "{{ 'one_rpc_port' | nebula.ha.setting }}"
    wait: 86400
    report_s: 60
  when: __backup_frontend and __backup_rekey_step == 'revoke'

- name: Change the passwords and SSH keys that the repository accepts
  ansible.builtin.command:
    argv: ["{{ __backup_command }}", rekey, "{{ __backup_rekey_step }}"]
    stdin: "{{ __backup_rekey_secrets | to_json }}"
  vars:
    __backup_rekey_secrets:
      old: >-
        {{ 'one_backup_repository' | nebula.ha.setting | nebula.ha.backup_access(one_backup_password_before)
        | combine({'password': one_backup_password_before}) }}
      new: "{{ __backup_access | combine({'password': one_backup_password}) }}"
  register: __backup_rekeyed
  changed_when: "'password.' in __backup_rekeyed.stdout"
  failed_when: false # the next task reports it, without the secrets
  no_log: true
  when: inventory_hostname == __backup_first

- name: Require the change
  ansible.builtin.fail:
    msg: "Correct this, and repeat the command. {{ __backup_rekeyed.stderr or __backup_rekeyed.msg }}"
  when: __backup_rekeyed.rc | default(0) != 0

- name: Show the changes to the repository
  ansible.builtin.debug:
    msg: "{{ __backup_rekeyed.stdout_lines }}"
  when: __backup_rekeyed.stdout | default('') | length > 0
