---
- name: Add new secrets to the vault
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Generate the CA and the secrets of Ceph and the backups
      ansible.builtin.import_role: {name: nebula.ha.secrets, tasks_from: renew_keys.yml, rolespec_validate: false}

- name: Use the new secrets
  hosts: "{{ 'cloud,backup_copy_hosts,localhost' | nebula.ha.hosts }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Override the values that the run began with
      ansible.builtin.import_role: {name: nebula.ha.secrets, tasks_from: use_renewed.yml, rolespec_validate: false}

- name: Make the backup repository accept the new password
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Add the new password and SSH key
      ansible.builtin.import_role: {name: nebula.ha.backup, tasks_from: rekey.yml, rolespec_validate: false}
      vars: {__backup_rekey_step: add}
      when: one_backup_password_before is defined

- name: Give the hosts the backups' new password
  hosts: "{{ 'frontends,nodes' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Configure the backup service
      ansible.builtin.import_role: {name: nebula.ha.backup, rolespec_validate: false}
      when: one_backup_password_before is defined

- name: Give the protected copies the new SSH key
  hosts: "{{ 'backup_copy_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Configure the protected copy
      ansible.builtin.import_role: {name: nebula.ha.backup_copy, rolespec_validate: false}
      when: one_backup_password_before is defined

- name: Revoke the backups' old password
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Remove the old password and SSH key
      ansible.builtin.import_role: {name: nebula.ha.backup, tasks_from: rekey.yml, rolespec_validate: false}
      vars: {__backup_rekey_step: revoke}
      when: one_backup_password_before is defined

# A repeated run then reaches Ceph's keys even if the backup server is down.
- name: Retire the backups' old password
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Keep it only for earlier copies
      ansible.builtin.import_role: {name: nebula.ha.secrets, tasks_from: retire_backup_password.yml, rolespec_validate: false}

- name: Publish the new CA
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Write ca.crt
      ansible.builtin.import_role: {name: nebula.ha.secrets, tasks_from: publish_ca.yml, rolespec_validate: false}

- name: Trust the new CA
  hosts: "{{ 'frontends,one_web_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Update the trust store
      ansible.builtin.import_role: {name: nebula.ha.common, tasks_from: ca.yml, rolespec_validate: false}

- name: Give the load balancers new keys and certificates
  hosts: "{{ 'balancers' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Configure HAProxy and keepalived
      ansible.builtin.import_role: {name: nebula.ha.balancer, rolespec_validate: false}

- name: Give the health probes the new CA
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Configure the command nebula-ha
      ansible.builtin.import_role: {name: nebula.ha.cli, rolespec_validate: false}

    - name: Configure monitoring
      ansible.builtin.import_role: {name: nebula.ha.monitoring, rolespec_validate: false}
      when: __one_exporters

- name: Mark the rotation of Ceph's keys
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Keep Ceph's monitors from being stopped
      ansible.builtin.import_role: {name: nebula.ha.passwords, tasks_from: mark.yml, rolespec_validate: false}
      vars:
        secrets_rotation_began: "{{ hostvars['localhost'].secrets_renewed.secrets_rotation_began }}"
      when: __one_own_ceph

- name: Pause VM high availability
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Pause fencing and restarts
      ansible.builtin.import_role: {name: nebula.ha.passwords, tasks_from: pause.yml, rolespec_validate: false}
      vars: {__passwords_pauses: true}

- name: Replace the node agents' keys
  hosts: "{{ 'frontends,nodes' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Restart each agent with a new key
      ansible.builtin.import_role: {name: nebula.ha.passwords, tasks_from: agent_keys.yml, rolespec_validate: false}

- name: Replace Ceph's keys
  hosts: "{{ 'ceph_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Replace the keys of the daemons and users
      ansible.builtin.import_role: {name: nebula.ha.ceph_cluster, tasks_from: replace_keys.yml, rolespec_validate: false}

- name: Give the hosts Ceph's new key
  hosts: "{{ 'frontends,nodes' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Configure access to Ceph
      ansible.builtin.import_role: {name: nebula.ha.ceph, rolespec_validate: false}
      when: __one_own_ceph

- name: Resume VM high availability
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Resume fencing and restarts
      ansible.builtin.import_role: {name: nebula.ha.passwords, tasks_from: pause.yml, rolespec_validate: false}
      vars: {__passwords_pauses: false}

# Before the migrations, which may take hours, so that site.yml can replace a host that fails meanwhile.
- name: Retire the old secrets
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Keep only the new secrets in use
      ansible.builtin.import_role: {name: nebula.ha.secrets, tasks_from: retire_keys.yml, rolespec_validate: false}
