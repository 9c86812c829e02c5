---
# Rotates the oneadmin and database passwords, and serveradmin's with oneadmin's.
#
# All hosts must be reachable first: replacing a lost host needs site.yml, which refuses to run while the vault holds old passwords.
- name: Check front-ends and web hosts
  hosts: "{{ 'frontends,one_web_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Require a healthy zone
      ansible.builtin.import_role: {name: nebula.ha.passwords, rolespec_validate: false}
      vars:
        passwords_stage: health
    - name: Read OpenNebula's release
      ansible.builtin.import_role: {name: nebula.ha.preflight, rolespec_validate: false}
      vars:
        preflight_stage: release

- name: Add new passwords to the vault
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Generate new passwords
      ansible.builtin.import_role: {name: nebula.ha.secrets, rolespec_validate: false}
      vars:
        secrets_stage: renew

- name: Accept old and new passwords
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars: &next
    one_oneadmin_password: "{{ hostvars['localhost'].secrets_renewed.one_oneadmin_password }}"
    one_db_password: "{{ hostvars['localhost'].secrets_renewed.one_db_password }}"
  tasks:
    - name: Add the new passwords to oned and MariaDB
      ansible.builtin.import_role: {name: nebula.ha.passwords, rolespec_validate: false}
      vars:
        passwords_stage: both
        passwords_db_before: "{{ hostvars['localhost'].secrets_renewed.one_db_password_before | default(one_db_password) }}"

- name: Set the new passwords on front-ends
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars: *next
  tasks:
    - name: Configure oned and the zone
      ansible.builtin.import_role: {name: nebula.ha.frontend, rolespec_validate: false}

- name: Set the new password for health agents
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars: *next
  tasks:
    - name: Configure the health agent
      ansible.builtin.import_role: {name: nebula.ha.health_agent, rolespec_validate: false}

- name: Set the new password on web hosts
  hosts: "{{ 'one_web_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Configure FireEdge or Sunstone
      ansible.builtin.import_role: {name: nebula.ha.web, rolespec_validate: false}

- name: Revoke the old passwords
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars: *next
  tasks:
    - name: Remove the old passwords from oned and MariaDB
      ansible.builtin.import_role: {name: nebula.ha.passwords, rolespec_validate: false}
      vars:
        passwords_stage: new

# Afterwards, because oneadmin's old password could read the new key.
- name: Rotate serveradmin's password
  hosts: "{{ 'frontends,one_web_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Replace the password of OpenNebula's services
      ansible.builtin.import_role: {name: nebula.ha.passwords, tasks_from: serveradmin.yml, rolespec_validate: false}
      vars:
        __passwords_rotates: true
      when: secrets_names is undefined or 'one_oneadmin_password' in secrets_names

- name: Delete old passwords from the vault
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Keep only the new passwords
      ansible.builtin.import_role: {name: nebula.ha.secrets, rolespec_validate: false}
      vars:
        secrets_stage: finish
