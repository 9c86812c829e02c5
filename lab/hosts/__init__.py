"""Create and destroy systemd-nspawn containers and QEMU VMs from an Ansible inventory."""
