---
# Dumps the database before another role replaces or modifies it, so that it can be restored. oned may keep running.
- name: Create the directory for database dumps
  ansible.builtin.file:
    path: "{{ database_dump_dir }}"
    state: directory
    owner: root
    group: root
    mode: "0700"

- name: Set the file name of the database dump
  ansible.builtin.set_fact:
    database_kept: "{{ database_dump_dir }}/{{ inventory_hostname }}-{{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}.sql.gz"

- name: Save a dump of the database
  ansible.mariadb.mariadb_db:
    name: "{{ database_name }}"
    state: dump
    target: "{{ database_kept }}"
    single_transaction: true
    # With TLS, the client rejects MariaDB's generated certificate after the clock was stepped back.
    dump_extra_args: --skip-ssl --skip-ssl-verify-server-cert
    login_user: root
    login_unix_socket: "{{ database_socket }}"
