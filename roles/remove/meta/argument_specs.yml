---
argument_specs:
  main:
    short_description: Remove hosts from the cloud
    description:
      - Used by nebula.ha.remove, which runs the stages in order.
    options:
      remove_host:
        description: The hosts to remove, separated by commas.
        type: list
        elements: str
        default: []
      remove_confirm:
        description: Whether to skip the confirmation prompt.
        type: bool
        default: false
      remove_last:
        description: Whether the last host of a group may be removed.
        type: bool
        default: false
      remove_ceph_wait_s:
        description: Timeout in seconds without progress for moving Ceph data off the leaving hosts. After it, run the playbook again.
        type: int
        default: 3600
      remove_stage:
        description: The stage of nebula.ha.remove to run. The choices are listed in order.
        type: str
        choices: [confirm, ceph_check, ceph, drain, zone, virtual_ip, host, summary]
        default: confirm
      remove_frontends:
        description: Hosts that run oned. Defaults to the cloud's group C(frontends).
        type: list
        elements: str
      remove_web_servers:
        description: Hosts that run the web interface. Defaults to the cloud's group C(one_web_hosts).
        type: list
        elements: str
      remove_caches:
        description: Hosts that run memcached. Defaults to the cloud's group C(caches).
        type: list
        elements: str
      remove_balancers:
        description: Hosts that run HAProxy and keepalived. Defaults to the cloud's group C(balancers).
        type: list
        elements: str
      remove_nodes:
        description: Hosts that run VMs. Defaults to the cloud's group C(nodes).
        type: list
        elements: str
