---
argument_specs:
  main:
    short_description: Rotate passwords while the zone keeps running
    description:
      - Used by nebula.ha.passwords, which runs the stages in order.
    options:
      passwords_of:
        description: >-
          The stage to run. V(health) checks that all hosts are reachable, V(both) accepts old and new passwords, and V(new) revokes the old
          ones.
        type: str
        choices: [health, both, new]
        default: both
      passwords_address:
        description: Address of the local oned.
        type: str
        default: !unsafe "{{ 'one_address' | nebula.ha.setting }}"
      passwords_port:
        description: The port of every oned.
        type: int
        default: !unsafe "{{ 'one_rpc_port' | nebula.ha.setting }}"
      passwords_oneadmin:
        description: New password of oneadmin, which nebula.ha.passwords stores in the vault.
        type: str
        no_log: true
        default: !unsafe "{{ one_oneadmin_password }}"
      passwords_db:
        description: New password of the database user, from the vault.
        type: str
        no_log: true
        default: !unsafe "{{ one_db_password }}"
      passwords_db_before:
        description: Old database password, which oned uses until it is reconfigured.
        type: str
        no_log: true
        default: !unsafe "{{ one_db_password }}"
      passwords_db_user:
        description: The user of OpenNebula's database.
        type: str
        default: !unsafe "{{ 'one_db_user' | nebula.ha.setting }}"
      passwords_db_socket:
        description: Unix socket of MariaDB, on which root can log in without a password.
        type: str
        default: /run/mysqld/mysqld.sock
      passwords_timeout_s:
        description: Seconds to wait for a healthy zone, and for a change to reach every server.
        type: int
        default: 120
