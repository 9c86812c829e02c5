"""Fault injection on the nodes of VMs: what an outside client observes, and what remains on the VMs' disks."""
