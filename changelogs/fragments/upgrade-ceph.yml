---
major_changes:
  - The playbook ``upgrade`` with ``upgrade_ceph=true`` takes the cloud's own Ceph to the release in ``one_ceph_repository`` while the VMs
    run. Health reports an unfinished run as ``ceph_upgrade_unfinished``.
minor_changes:
  - An OSD no longer starts on a new release of Ceph before all monitors run it.
  - The playbook ``site`` refuses a ``one_ceph_repository`` with a newer release than the cluster has.
