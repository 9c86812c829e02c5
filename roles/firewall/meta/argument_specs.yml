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
        description: Addresses and networks that may access all ports. Defaults to the cloud's C(one_trusted_sources).
        type: list
        elements: str
      firewall_ssh_ports:
        description: SSH ports, which are never blocked. Defaults to 22 and C(ansible_port).
        type: list
        elements: int
      firewall_ports:
        description: The values of configurable ports, by variable name. Defaults to the cloud-wide port variables, such as C(one_web_port).
        type: dict
      firewall_virtual_ip:
        description: >-
          The virtual IP. Public ports are open only on this address, because internal services use the same port numbers. Defaults to
          C(one_virtual_ip).
        type: str
      firewall_leaving:
        description: Hosts that are being removed and no longer get access. Defaults to the cloud's C(one_leaving).
        type: list
        elements: str
