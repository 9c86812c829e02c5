---
argument_specs:
  main:
    short_description: Validate the inventory and the hosts before anything is changed
    description:
      - Changes nothing. Sets the facts that the other roles need.
    options:
      preflight_stage:
        description: >-
          C(inventory) validates the inventory on the controller, and C(hosts) checks the hosts. The other stages are for the playbooks.
        type: str
        default: hosts
        choices:
          - inventory
          - hosts
          - storage
          - release
          - clocks
      preflight_query_repository:
        description: Whether hosts that may need packages query the package repository.
        type: bool
        default: true
      preflight_memory_mb:
        description: Minimum memory in MiB. A host needs the value for the system plus the value for each group that it is in.
        type: dict
        default:
          system: 150
          frontends: 750
          one_web_hosts: 300
          nodes: 350
          caches: 100
          balancers: 50
      preflight_disk_mb:
        description: Minimum free disk space in MiB for packages, databases and logs, summed like O(preflight_memory_mb).
        type: dict
        default:
          system: 300
          frontends: 1900
          one_web_hosts: 850
          nodes: 700
          caches: 100
          balancers: 100
      preflight_clock_tolerance:
        description: Maximum clock skew between two hosts, in seconds.
        type: int
        default: 2
      preflight_ungated_services:
        description: Which of C(opennebula-form) and C(opennebula-ks) may run, although they bypass the API gate.
        type: list
        elements: str
        default: []
  variables:
    short_description: Further variables, which are not validated when the role starts
    description:
      - The role reads these itself, so that an invalid cloud-wide variable is reported together with all other errors.
    options:
      preflight_database:
        description: Name of OpenNebula's database. Defaults to the cloud's C(one_db_name).
        type: str
      preflight_source:
        description: The package source. Defaults to the cloud's C(one_source).
        type: str
      preflight_virtual_ip:
        description: The virtual IP. Only the load balancers may respond on it. Defaults to C(one_virtual_ip).
        type: str
      preflight_mount_point:
        description: >-
          Mount point of the shared storage, which is checked if already mounted. Empty means no shared storage. Defaults to
          C(/var/lib/one/datastores) if the cloud has shared storage.
        type: str
