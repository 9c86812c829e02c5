---
bugfixes:
  - health - an undeployed, stopped or suspended VM no longer counts as backed up if it ran after its last backup.
