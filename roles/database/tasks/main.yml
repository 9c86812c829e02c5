---
# The configuration is written before the package is installed, so that MariaDB needs no restart after its first start.
- name: Install and start MariaDB
  nebula.ha.service:
    packages: "{{ database_packages }}"
    files:
      /etc/mysql/mariadb.conf.d/90-opennebula.cnf: "{{ lookup('nebula.ha.template', 'opennebula.cnf.j2') }}"
      /etc/systemd/system/mariadb.service.d/nebula-ha.conf: |
        # Written by nebula.ha.database: a host without memory loses backups and VMs first.
        [Service]
        OOMScoreAdjust=-500
    units:
      mariadb: {}
  register: __database_service
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Check whether MariaDB is running if the tag service is skipped
  nebula.ha.unit_info:
    name: mariadb
  register: __database_unit
  when: "'service' in ansible_skip_tags"
  tags: [configure]

# Query the running server, to detect a restart missed by an interrupted run as well as a manual SET GLOBAL.
- name: Read MariaDB's settings, users and privileges
  ansible.mariadb.mariadb_query:
    login_user: root
    login_unix_socket: "{{ database_socket }}"
    query: "{{ lookup('ansible.builtin.file', 'state.sql') }}"
    named_args:
      name: "{{ database_name }}"
      user: "{{ database_user }}"
      password: "{{ database_password }}"
  register: __database_state
  no_log: true
  check_mode: false
  when: __database_available
  tags: "{{ 'configure service' | nebula.ha.step_tags }}"

- name: End the role if MariaDB needs no change
  ansible.builtin.meta: end_role
  when: not (__database_restart or __database_needs_packet or __database_needs_grants)
  tags: "{{ 'configure service' | nebula.ha.step_tags }}"

# In check mode, a settings change shows as a change of the configuration file, which is not written yet.
- name: Apply MariaDB's new settings
  ansible.builtin.include_tasks:
    file: restart.yml
    apply:
      tags: [service]
  when: __database_restart
  tags: [service]

- name: Raise MariaDB's limit for statements without a restart
  ansible.builtin.import_tasks: packet.yml
  when: __database_needs_packet
  tags: [configure]

- name: Create OpenNebula's database and database user
  ansible.builtin.include_tasks:
    file: grants.yml
    apply:
      tags: [configure]
  when: __database_needs_grants
  tags: [configure]
