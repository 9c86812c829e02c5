---
bugfixes:
  - backup - ``site`` prints the SSH key for a new SFTP repository even while its server does not respond.
  - >-
    drill - the steps ``tenant`` and ``restore`` need no confirmation on their own, ``drill.html`` lists the checks of ``tenant``, and the
    health report is repeated only if a step leaves the cloud unhealthy.
