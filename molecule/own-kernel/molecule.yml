---
# A host with its own kernel gets chrony and the firewall. For the soak tests it joins the cloud of `default` as a node, which needs
# NEBULA_SNAPSHOT=converged: AppArmor, live migration, and watchdog fencing with softdog.
scenario: {}
