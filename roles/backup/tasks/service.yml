---
# Nodes send the VMs' disks themselves, so they need the drivers' programs and access to an SFTP server.
- name: Configure access to the repository and start the backup service
  nebula.ha.service:
    packages: "{{ ['file', 'fuse3', 'jq', 'libnbd-bin', 'python3-pyfuse3'] + (__backup_service.packages if __backup_frontend else []) }}"
    users: "{{ ['nebula-guestfs'] if __backup_frontend else [] }}"
    directories:
      /etc/nebula-ha/backup: {owner: root, group: root, mode: "0755"}
    files: >-
      {{ __backup_uploader_files
      | combine(__backup_service.files if __backup_frontend else {}, __backup_ssh.files if __backup_sftp else {}) }}
    secret_files: "{{ (__backup_service.secrets if __backup_frontend else {}) | combine(__backup_ssh.secrets if __backup_sftp else {}) }}"
    units: "{{ __backup_service.units if __backup_frontend else {} }}"
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: End the role on all hosts but the first front-end
  ansible.builtin.meta: end_role
  when: inventory_hostname != __backup_first or ansible_check_mode
  tags: [service]

# A backup server that is down must not block a run.
- name: Check the repository
  ansible.builtin.command:
    argv: [timeout, "60", "{{ __backup_command }}", check]
  register: __backup_check
  changed_when: "'was created' in __backup_check.stdout | default('')"
  failed_when: false
  tags: [service]

- name: Report what backups still need
  ansible.builtin.debug:
    msg: "{{ __backup_error if 'One step remains' in __backup_error else 'Backups will fail. ' ~ __backup_error }}"
  vars:
    __backup_error: "{{ __backup_check.stderr | default('The repository does not respond.', true) }}"
  register: __backup_warning  # the role health repeats it
  when:
    - __backup_check.rc | default(0) != 0
    # The new hosts are about to become that cloud.
    - not (restore_cloud | default(false) | bool and 'another cloud' in __backup_check.stderr | default(''))
  tags: [service]
