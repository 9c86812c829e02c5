---
trivial:
  - >-
    The scenario random-faults tries four ways to a second copy of a VM, watches each disk's writers, and compares the
    front-ends' databases.
