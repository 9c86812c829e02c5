---
argument_specs:
  main:
    short_description: Configure the host name, /etc/hosts, time zone and time synchronization
    description:
      - Needs the facts of the subset C(virtual).
    options:
      common_hostname:
        description: The host name to set. If empty, the current one is kept.
        type: str
        default: !unsafe "{{ inventory_hostname }}"
      common_hosts:
        description: >-
          The inventory hosts to list in /etc/hosts. Sorted, so that reordering the inventory does not change the file.
        type: list
        elements: str
        default: !unsafe "{{ groups['all'] | sort }}"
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
          Certificate of the cloud's CA (PEM) to add to the system's trust store. By default only on front-ends and web hosts. Empty means
          none.
        type: str
        default: !unsafe >-
          {{ one_ca_certificate | default('') if not 'one_certificate' | nebula.ha.setting
          and inventory_hostname in 'frontends' | nebula.ha.staying + 'sunstones' | nebula.ha.staying else '' }}
      common_apt_cache_valid_time:
        description: Maximum age of apt's package lists in seconds.
        type: int
        default: 86400
      common_timezone:
        description: Time zone.
        type: str
        default: !unsafe "{{ 'one_timezone' | nebula.ha.setting }}"
      common_ntp_servers:
        description: NTP servers. If empty, the distribution's defaults are used.
        type: list
        elements: str
        default: !unsafe "{{ 'one_ntp_servers' | nebula.ha.setting }}"
  variables:
    short_description: Further variables, which are not validated when the role starts
    description:
      - Their defaults need facts or the OpenNebula release, which not every run has. Preflight validates them.
    options:
      common_time_sync:
        description: Whether chrony synchronizes the clock. Off in containers, which share their host's clock and cannot set it.
        type: bool
        default: !unsafe >-
          {{ not (ansible_facts['virtualization_role'] == 'guest'
          and ansible_facts['virtualization_type'] in ['container', 'docker', 'lxc', 'openvz', 'podman', 'systemd-nspawn']) }}
