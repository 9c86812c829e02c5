---
argument_specs:
  main:
    short_description: Configure the host name, /etc/hosts, time zone and time synchronization
    description:
      - Needs the facts of the subset C(virtual).
    options:
      common_hostname:
        description: The host name to set. If empty, the current one is kept. Defaults to the inventory name.
        type: str
      # Sorted, so that reordering the inventory does not change the file.
      common_hosts:
        description: >-
          The inventory hosts to list in /etc/hosts. Defaults to all hosts but backup_copy_hosts.
        type: list
        elements: str
      common_packages:
        description: Packages to install on every host.
        type: list
        elements: str
        default:
          - ca-certificates
          - nftables
          - tzdata
      common_ca_certificate:
        description: >-
          Certificate of the cloud's CA (PEM) to add to the system's trust store. Empty means none. Defaults to C(one_ca_certificate) on
          front-ends and web hosts, unless C(one_certificate) is set.
        type: str
      common_apt_cache_valid_time:
        description: Maximum age of apt's package lists in seconds.
        type: int
        default: 86400
      common_timezone:
        description: Time zone. Defaults to the cloud's C(one_timezone).
        type: str
      common_ntp_servers:
        description: NTP servers. If empty, the distribution's defaults are used. Defaults to the cloud's C(one_ntp_servers).
        type: list
        elements: str
  variables:
    short_description: Further variables, which are not validated when the role starts
    description:
      - Their defaults need facts or the OpenNebula release, which not every run has. Preflight validates them.
    options:
      common_time_sync:
        description: >-
          Whether chrony synchronizes the clock. A container shares its host's clock and cannot set it. Defaults to true, except in
          containers.
        type: bool
