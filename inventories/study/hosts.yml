---
# The six hosts of the 2023 study "OpenNebula in high availability", with their addresses.
# The cache and the load balancer are single points of failure until you add a second of each.
frontends:
  hosts:
    frontend1:
      ansible_host: 192.168.20.21
    frontend2:
      ansible_host: 192.168.20.211
    frontend3:
      ansible_host: 192.168.20.212
one_web_hosts:
  children:
    frontends: {}
caches:
  hosts:
    cache:
      ansible_host: 192.168.20.213
balancers:
  hosts:
    balancer:
      ansible_host: 192.168.20.214
nodes:
  hosts:
    node2:
      ansible_host: 192.168.20.92
