---
argument_specs:
  main:
    short_description: Install the local MariaDB of a front-end
    description:
      - MariaDB listens only on its socket and the loopback address, and uses the isolation level that OpenNebula's Raft requires.
    options:
      database_name:
        description: Name of the database. Defaults to the cloud's C(one_db_name).
        type: str
      database_user:
        description: User with all privileges on the database, from localhost only. Defaults to the cloud's C(one_db_user).
        type: str
      database_password:
        description: Password of the database user, from the vault. Defaults to the cloud's C(one_db_password).
        type: str
        no_log: true
      database_packages:
        description: Packages to install.
        type: list
        elements: str
        default:
          - mariadb-server
          - python3-pymysql
      database_bind_address:
        description: Listen address of MariaDB.
        type: str
        default: 127.0.0.1
      database_max_connections:
        description: >-
          Maximum number of MariaDB connections. oned and monitord each use C(one_db_connections). The rest is for dumps and administrators.
        type: int
        default: 200
      database_isolation:
        description: Transaction isolation level.
        type: str
        default: READ-COMMITTED
      database_socket:
        description: Socket of MariaDB.
        type: str
        default: /run/mysqld/mysqld.sock
      database_dump_dir:
        description: Directory for the database dumps made by C(tasks_from=keep).
        type: str
        default: /var/backups/nebula-ha
