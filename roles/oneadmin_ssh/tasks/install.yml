---
- name: Check whether oneadmin's .ssh directory exists
  ansible.builtin.stat:
    path: /var/lib/one/.ssh
    get_checksum: false
    get_mime: false
  register: __oneadmin_ssh_directory
  when: ansible_check_mode

- name: Install the package that creates the user oneadmin
  nebula.ha.packages:
    name: "{{ oneadmin_ssh_packages }}"
    install_recommends: false
  when: not ansible_check_mode or __oneadmin_ssh_directory.stat.exists

- name: Show what the first run would do
  ansible.builtin.debug:
    msg: >-
      {{ oneadmin_ssh_packages | join(', ') }} would be installed, and oneadmin on {{ oneadmin_ssh_hosts | join(', ') }} would get SSH
      access to {{ inventory_hostname }}.
  changed_when: true
  when: ansible_check_mode and not __oneadmin_ssh_directory.stat.exists
