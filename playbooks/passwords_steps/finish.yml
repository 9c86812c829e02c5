---
- name: Check the shared storage
  hosts: "{{ 'frontends,nodes' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Require that CephFS responds
      ansible.builtin.import_role: {name: nebula.ha.passwords, tasks_from: check_mount.yml, rolespec_validate: false}
      when: __one_cephfs

- name: Restart Ceph's clients one host at a time
  hosts: "{{ 'frontends,nodes' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Migrate the VMs and mount CephFS again
      ansible.builtin.import_role: {name: nebula.ha.passwords, tasks_from: ceph_clients.yml, rolespec_validate: false}
      when: __one_own_ceph

- name: Let Ceph's clients leave a silent monitor again
  hosts: "{{ 'ceph_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Restore the keepalive's timeout
      ansible.builtin.import_role: {name: nebula.ha.ceph_cluster, tasks_from: hold_monitors.yml, rolespec_validate: false}
      when: ansible_limit is undefined

# While the vault still knows of the rotation. Otherwise a repeated run would find a marker that it cannot explain.
- name: End the rotation of Ceph's keys
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Let Ceph's monitors be stopped again
      ansible.builtin.import_role: {name: nebula.ha.passwords, tasks_from: unmark.yml, rolespec_validate: false}
      when: __one_own_ceph and ansible_limit is undefined

- name: Replace the vault password
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Encrypt the inventory again
      ansible.builtin.import_role: {name: nebula.ha.secrets, tasks_from: replace_vault_password.yml, rolespec_validate: false}
      when: ansible_limit is undefined
