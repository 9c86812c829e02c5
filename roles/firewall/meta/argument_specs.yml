---
argument_specs:
  main:
    short_description: Restrict each port to the hosts that need it
    description:
      - Derives the rules from the port table and the inventory's groups. An internal port accepts only the hosts that need it and
        O(firewall_trusted_sources). Public ports, SSH and unrelated ports are not restricted.
    options:
      firewall_packages:
        description: Packages to install.
        type: list
        elements: str
        default:
          - nftables
      firewall_trusted_sources:
        description: Addresses and networks that may access all ports.
        type: list
        elements: str
        default: !unsafe "{{ 'one_trusted_sources' | nebula.ha.setting }}"
      firewall_ssh_ports:
        description: SSH ports, which are never blocked. Must include the port that Ansible connects to.
        type: list
        elements: int
        default: !unsafe "{{ [22, ansible_port | default(22) | int] | unique }}"
      firewall_ports:
        description: The values of configurable ports, by variable name.
        type: dict
        default: !unsafe
          one_rpc_port: "{{ 'one_rpc_port' | nebula.ha.setting }}"
          one_health_port: "{{ 'one_health_port' | nebula.ha.setting }}"
          one_memcached_port: "{{ 'one_memcached_port' | nebula.ha.setting }}"
          one_sunstone_port: "{{ 'one_sunstone_port' | nebula.ha.setting }}"
          one_web_port: "{{ 'one_web_port' | nebula.ha.setting }}"
          one_api_port: "{{ 'one_api_port' | nebula.ha.setting }}"
          one_api_read_port: "{{ 'one_api_read_port' | nebula.ha.setting }}"
          one_flow_port: "{{ 'one_flow_port' | nebula.ha.setting }}"
          one_gate_port: "{{ 'one_gate_port' | nebula.ha.setting }}"
      firewall_floating_address:
        description: The virtual IP. Public ports are open only on this address, because internal services use the same port numbers.
        type: str
        default: !unsafe "{{ 'one_floating_address' | nebula.ha.setting }}"
      firewall_leaving:
        description: Hosts that are being removed and no longer get access.
        type: list
        elements: str
        default: !unsafe "{{ 'one_leaving' | nebula.ha.setting }}"
