---
minor_changes:
  - resources - C(one_vm_groups) declares VM groups with affinity and anti-affinity rules. Host rules take node names.
