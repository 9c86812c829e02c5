---
bugfixes:
  - health - an undeployed, stopped or suspended VM no longer counts as backed up if it ran after its last backup.
  - health - an owner's backup that lacks the VM's volatile disks no longer counts as its backup.
