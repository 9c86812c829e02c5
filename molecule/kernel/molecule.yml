---
# A node with its own kernel joins the cloud of the default scenario: chrony, AppArmor and live migration.
# KERNEL_WATCHDOG=1 (make test-all) adds watchdog fencing with softdog.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify
    - destroy
ansible:
  env:
    NEBULA_SNAPSHOT: converged
