---
bugfixes:
  - >-
    backup, database, frontend, health_agent, preflight, restore - on Debian 13, MariaDB's client programs no longer fail after the
    clock was stepped back at boot.
