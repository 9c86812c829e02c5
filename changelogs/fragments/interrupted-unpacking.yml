---
bugfixes:
  - >-
    common, maintain - finish an installation or update that was interrupted while dpkg was unpacking, without starting services.
    Later runs could fail until the packages were repaired by hand.
  - >-
    repository - keep an administrator's ``/usr/sbin/policy-rc.d``. It was deleted if it consisted of ``exit 101``, and lost if a run was
    killed during an installation.
  - maintain - always refresh the package lists. An update that was published within an hour of the last refresh was not installed.
