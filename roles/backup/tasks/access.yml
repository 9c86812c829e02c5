---
- name: Create the directory for the backup settings
  ansible.builtin.file:
    path: "{{ __backup_directory }}"
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Write the backup settings
  ansible.builtin.template:
    src: config.json.j2
    dest: "{{ __backup_directory }}/config.json"
    owner: root
    group: root
    mode: "0600"
  diff: false
  when: __backup_frontend

# Nodes send the VMs' disks themselves.
- name: Give oneadmin access to the SFTP server
  when: __backup_sftp
  block:
    - name: Write the SSH key for the backup server
      ansible.builtin.copy:
        content: "{{ __backup_access.private_key }}"
        dest: "{{ __backup_directory }}/ssh_key"
        owner: oneadmin
        group: oneadmin
        mode: "0600"
      diff: false
      no_log: true

    - name: Name the backup server in the SSH configuration
      ansible.builtin.template:
        src: ssh.conf.j2
        dest: /etc/ssh/ssh_config.d/nebula-backup.conf
        owner: root
        group: root
        mode: "0644"
