---
- name: Check whether oneadmin's .ssh directory exists
  ansible.builtin.stat:
    path: /var/lib/one/.ssh
    get_checksum: false
    get_mime: false
  register: __oneadmin_ssh_directory
  when: ansible_check_mode
  tags: ["{{ ['install', 'configure'] | difference(ansible_skip_tags) }}"]

- name: Create the user oneadmin
  ansible.builtin.import_tasks: install.yml
  tags: [install]

- name: Configure oneadmin's SSH access between hosts
  ansible.builtin.import_tasks: configure.yml
  when: not ansible_check_mode or __oneadmin_ssh_directory.stat.exists
  tags: [configure]
