---
argument_specs:
  main:
    short_description: Keep automatic updates from restarting clustered services
    description:
      - Configures unattended-upgrades and needrestart. Installs neither.
    options:
      update_policy_packages:
        description: Name prefixes of the packages that unattended-upgrades skips.
        type: list
        elements: str
        default: [ceph, galera, glusterfs, haproxy, keepalived, libvirt, mariadb, memcached, mysql-common, nftables, opennebula]
      update_policy_services:
        description: Name prefixes of the units that needrestart reports but does not restart.
        type: list
        elements: str
        default:
          - ceph
          - gluster
          - haproxy
          - keepalived
          - libvirt
          - mariadb
          - memcached
          - nebula-
          - nftables
          - opennebula
          - systemd-networkd
          - virtlockd
          - virtlogd
      update_policy_block_reboot:
        description: Whether to turn off the automatic reboot of unattended-upgrades.
        type: bool
        default: true
