---
- name: Configure access to the repository
  ansible.builtin.import_tasks: access.yml
  tags: [configure]

- name: Correct OpenNebula's backup drivers
  ansible.builtin.import_tasks: drivers.yml
  tags: [configure]

- name: Install the programs that OpenNebula's backup drivers call
  nebula.ha.packages:
    name: [file, jq, libnbd-bin]
    install_recommends: false
  tags: [install]

- name: Install and start the backup service
  nebula.ha.service:
    packages: [restic]
    files: "{{ __backup_files }}"
    obsolete: ["{{ __backup_program }}/lib-*"]
    units:
      nebula-backup.service:
        at_once: true
        restart: "{{ [__backup_directory ~ '/config.json'] + __backup_files.keys() | list }}"
  when: __backup_frontend
  tags: ["{{ ['install', 'configure', 'service'] | difference(ansible_skip_tags) }}"]

# A backup server that is down must not block a run.
- name: Check the repository
  ansible.builtin.command:
    argv: [timeout, "60", "{{ __backup_command }}", check]
  register: __backup_check
  changed_when: "'was created' in __backup_check.stdout | default('')"
  failed_when: false
  when: inventory_hostname == __backup_first and not ansible_check_mode
  tags: [service]

- name: Report why backups will fail
  ansible.builtin.debug:
    msg: "Backups will fail. {{ __backup_check.stderr | default('The repository does not respond.', true) }}"
  when: __backup_check.rc | default(0) != 0
  tags: [service]
