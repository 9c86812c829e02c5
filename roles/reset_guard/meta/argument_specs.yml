---
argument_specs:
  main:
    short_description: Drop the TCP resets that would crash oned
    description:
      - oned exits if a connection is reset before it has been accepted, which happens when clients time out or proxies close connections.
        This role drops incoming resets for oned's port. oned then notices the lost client when it responds.
    options:
      reset_guard_packages:
        description: Packages to install.
        type: list
        elements: str
        default:
          - nftables
      reset_guard_port:
        description: Port of oned. Defaults to the cloud's C(one_rpc_port).
        type: int
