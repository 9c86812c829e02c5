---
bugfixes:
  - >-
    common, maintain - finish an installation or update that was interrupted while dpkg was unpacking, without starting services.
    Later runs could fail until the packages were repaired by hand.
