---
argument_specs:
  main:
    short_description: Set up passwordless SSH for oneadmin between all front-ends and nodes
    description:
      - Requires the C(ssh_pub_keys) facts of every host (gather_subset).
    options:
      oneadmin_ssh_hosts:
        description: Hosts that can all reach each other over SSH as oneadmin. Defaults to the front-ends and nodes.
        type: list
        elements: str
      oneadmin_ssh_web_servers:
        description: >-
          Web hosts, to which front-ends connect to read uploaded images. They get no access to other hosts unless they are also in
          O(oneadmin_ssh_hosts). Defaults to the group C(one_web_hosts).
        type: list
        elements: str
      oneadmin_ssh_leaving:
        description: Hosts whose keys are removed from all other hosts. Defaults to the cloud's C(one_leaving).
        type: list
        elements: str
      oneadmin_ssh_address:
        description: Address listed with this host's name in the other hosts' known_hosts. Defaults to C(one_address).
        type: str
  variables:
    short_description: Further variables, which are not validated when the role starts
    description:
      - Their defaults need facts or the OpenNebula release, which not every run has. Preflight validates them.
    options:
      oneadmin_ssh_packages:
        description: >-
          Packages to install. The first creates the oneadmin user and its key pair. Defaults to those of the cloud's release series.
        type: list
        elements: str
