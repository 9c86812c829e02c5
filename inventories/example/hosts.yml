---
# Set ansible_host to the SSH address of each host. A host can be in several groups, as in inventories/compact.
# Only frontends is required (docs/layouts.md).

# oned, MariaDB, OneFlow and OneGate: 3, 5, 7 or 9 hosts. List the best-connected ones first.
frontends:
  hosts:
    frontend1:
      ansible_host: 192.0.2.11
    frontend2:
      ansible_host: 192.0.2.12
    frontend3:
      ansible_host: 192.0.2.13
      # If cluster traffic and SSH use different networks:
      # one_address: 198.51.100.13

# The web interface, here on the front-ends. For dedicated web hosts:
#   one_web_hosts:
#     hosts:
#       web1:
#         ansible_host: 192.0.2.31
one_web_hosts:
  children:
    frontends: {}

# Load balancers. Two share the virtual IP (one_virtual_ip); one alone is a single point of failure.
balancers:
  hosts:
    balancer1:
      ansible_host: 192.0.2.21
    balancer2:
      ansible_host: 192.0.2.22

# memcached for web sessions, in failover order. The web interface needs at least one.
caches:
  hosts:
    cache1:
      ansible_host: 192.0.2.41
    cache2:
      ansible_host: 192.0.2.42

# KVM hypervisors.
nodes:
  hosts:
    node1:
      ansible_host: 192.0.2.51
    node2:
      ansible_host: 192.0.2.52
