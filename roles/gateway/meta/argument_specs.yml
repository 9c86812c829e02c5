---
argument_specs:
  variables:
    short_description: Give private networks gateways and unicast tunnels
    description:
      - With C(one_gateway_uplinks), the front-ends route for each network that has the attribute C(UPLINK).
    options:
      gateway_vrrp_id:
        description: The VRRP router ID with which the front-ends elect the gateways' host. It must differ from C(balancer_vrrp_id).
        type: int
        default: 251
