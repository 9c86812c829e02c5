---
argument_specs:
  main:
    short_description: Check and record the requests of users and guests before they reach oned
    description:
      - Runs the API gate on a front-end that has OpenNebula's packages. The load balancers, the web interface, OneFlow and OneGate
        send their requests to it.
    options:
      api_gate_packages:
        description: Packages to install.
        type: list
        elements: str
        default:
          - python3-aiohttp
          - python3-zmq
      api_gate_objects_per_user:
        description: >-
          Number of objects of one kind, such as VM templates, that a user outside the group oneadmin may own.
        type: int
        default: 1000
      api_gate_address:
        description: Address of the gate, oned and OneFlow on this host. Defaults to C(one_address).
        type: str
      api_gate_rpc_port:
        description: Port of oned. Defaults to C(one_rpc_port).
        type: int
      api_gate_flow_port:
        description: Port of OneFlow. Defaults to C(balancer_flow_server_port).
        type: int
