---
argument_specs:
  main:
    short_description: Rotate passwords while the zone keeps running
    description:
      - Used by nebula.ha.passwords, which runs the stages in order.
    options:
      passwords_all:
        description: Whether nebula.ha.passwords replaces every secret that the collection has generated. Pass it with C(-e).
        type: bool
        default: false
        version_added: 0.9.0
      passwords_stage:
        description: >-
          V(health) checks that all hosts are reachable, V(both) accepts old and new passwords, and V(new) revokes the old
          ones.
        type: str
        choices: [health, both, new]
        default: both
      passwords_address:
        description: Address of the local oned. Defaults to the cloud's C(one_address).
        type: str
      passwords_port:
        description: The port of every oned. Defaults to the cloud's C(one_rpc_port).
        type: int
      passwords_oneadmin:
        description: >-
          New password of oneadmin, which nebula.ha.passwords stores in the vault. Defaults to the cloud's C(one_oneadmin_password).
        type: str
        no_log: true
      passwords_db:
        description: New password of the database user, from the vault. Defaults to the cloud's C(one_db_password).
        type: str
        no_log: true
      passwords_db_before:
        description: Old database password, which oned uses until it is reconfigured. Defaults to C(one_db_password).
        type: str
        no_log: true
      passwords_db_user:
        description: The user of OpenNebula's database. Defaults to the cloud's C(one_db_user).
        type: str
      passwords_db_socket:
        description: Unix socket of MariaDB, on which root can log in without a password.
        type: str
        default: /run/mysqld/mysqld.sock
      passwords_timeout_s:
        description: Seconds to wait for a healthy zone, and for a change to reach every server.
        type: int
        default: 120
