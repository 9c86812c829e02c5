---
minor_changes:
  - init - on hosts that run OpenNebula, it reads the cloud and writes the inventory with which ``site`` adopts it.
  - >-
    preflight - with ``one_adopt``, it accepts SQLite, weak passwords and the virtual IP of the Raft hooks, and names the
    images and VMs on local disks.
bugfixes:
  - preflight - a cloud of an unsupported series, a federated zone and a front-end with a remote database are refused, each with its fix.
