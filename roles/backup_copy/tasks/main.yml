---
- name: Check the settings
  ansible.builtin.fail:
    msg: "{{ __backup_copy_errors | join('\n') }}"
  when: __backup_copy_errors | length > 0
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Install the program and start its timer
  nebula.ha.service:
    packages: [ca-certificates, openssh-client, rclone]
    users: ["{{ __backup_copy_user }}"]
    directories: >-
      {{ {'/etc/nebula-backup-copy': {'owner': 'root', 'group': 'root', 'mode': '0755'},
      __backup_copy_directory: {'owner': __backup_copy_user, 'group': __backup_copy_user, 'mode': '0700'}} }}
    files: >-
      {{ lookup('nebula.ha.program', 'backup_copy', directory=__backup_copy_program,
      launchers={__backup_copy_program ~ '/__main__.py': 'cli'}) | combine(__backup_copy_files) }}
    secret_files:
      /etc/nebula-backup-copy/config.json:
        content: "{{ __backup_copy_config | to_nice_json }}\n"
        owner: "{{ __backup_copy_user }}"
      /etc/nebula-backup-copy/ssh_key:
        content: "{{ __backup_copy_access.private_key }}"
        owner: "{{ __backup_copy_user }}"
    units:
      nebula-backup-copy.timer: {}
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Delete the code of earlier versions
  ansible.builtin.import_role:
    name: nebula.ha.runtime
    rolespec_validate: false
