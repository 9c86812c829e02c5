---
bugfixes:
  - backup - what a VM wrote before it was undeployed, stopped or suspended is saved once, without starting it.
    The first round after the update uploads all such VMs, so leave room in the repository.
