---
bugfixes:
  - >-
    site - ``--skip-tags`` with ``install``, ``configure`` or ``service`` omits only that step of each service. The next full run does the
    restarts that ``--skip-tags service`` left pending.
  - passwords, remove - refuse ``--skip-tags`` with ``configure`` or ``service``, which would leave the change half done.
