---
# Three control plane hosts, any one of which may fail, and two KVM nodes.
# Each of the three is a front-end, a web host and a cache. Two are also load balancers.
frontends:
  hosts:
    one1:
      ansible_host: 192.0.2.11
    one2:
      ansible_host: 192.0.2.12
    one3:
      ansible_host: 192.0.2.13
one_web_hosts:
  children:
    frontends: {}
caches:
  children:
    frontends: {}
balancers:
  hosts:
    one1: {}
    one2: {}
nodes:
  hosts:
    node1:
      ansible_host: 192.0.2.21
    node2:
      ansible_host: 192.0.2.22
