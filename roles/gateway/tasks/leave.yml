---
- name: Stop and disable the gateways
  nebula.ha.service:
    stopped: [nebula-gateway-vrrp.service, nebula-gateway.service]
  tags: [service]
