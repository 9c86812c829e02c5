---
bugfixes:
  - backup, frontend - on Debian 13, backups and database copies no longer fail after the clock was stepped back at boot.
