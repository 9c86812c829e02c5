---
# A host with its own kernel gets chrony and the firewall. With KERNEL_WHOLE=1 and NEBULA_SNAPSHOT=converged (make test-all) it
# joins the cloud of the default scenario as a node: AppArmor, live migration, and watchdog fencing with softdog.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify
    - destroy
