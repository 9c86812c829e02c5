---
- name: Check the option and the hosts
  hosts: "{{ 'cloud,backup_copy_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that every secret can be replaced
      ansible.builtin.import_role: {name: nebula.ha.passwords, tasks_from: check.yml, rolespec_validate: false}

- name: Check for an unfinished upgrade
  hosts: "{{ 'frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Refuse to interfere with an upgrade
      ansible.builtin.import_role: {name: nebula.ha.upgrade, tasks_from: refuse.yml, rolespec_validate: false}

- name: Check the vault
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Require that the secrets come from the vault
      ansible.builtin.import_role: {name: nebula.ha.secrets, tasks_from: require_stored.yml, rolespec_validate: false}
      when: passwords_all | default(false) | bool

# Release 0.9.0 wrote no marker. Before the migrations, keys.yml writes it, because Ceph's keys may still be untouched.
- name: Mark a rotation that continues
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Keep Ceph's monitors from being stopped
      ansible.builtin.import_role: {name: nebula.ha.passwords, tasks_from: mark.yml, rolespec_validate: false}
      when:
        - passwords_all | default(false) | bool and not ansible_check_mode
        - __one_rotation_began | length > 0 and secrets_rotation_migrates is defined
