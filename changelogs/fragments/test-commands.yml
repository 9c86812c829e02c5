---
minor_changes:
  - >-
    ``make test`` deploys Debian 13. ``make test-all`` runs every playbook and every kind of fault once, on shared deployments. Repetitions,
    variants and emulated clouds moved to the new ``make soak``, and the scenarios are named for what they test.
