---
# oned gets the new limit with its next connection, which it opens when a statement exceeds the old one.
- name: Raise max_allowed_packet in the running MariaDB
  ansible.mariadb.mariadb_variables:
    login_user: root
    login_unix_socket: "{{ database_socket }}"
    variable: max_allowed_packet
    value: "{{ __database_max_packet }}"
