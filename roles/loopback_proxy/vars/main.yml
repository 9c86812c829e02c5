---
__loopback_proxy_config: /etc/haproxy/loopback.cfg
__loopback_proxy_web: "{{ inventory_hostname in loopback_proxy_web_servers }}"
__loopback_proxy_local_oned: "{{ inventory_hostname in loopback_proxy_frontends and inventory_hostname in loopback_proxy_balancers }}"
__loopback_proxy_wanted: "{{ __loopback_proxy_web or __loopback_proxy_local_oned }}"
__loopback_proxy_users_to_leader: "{{ 'one_ldap' | nebula.ha.setting | length > 0 or 'one_groups' | nebula.ha.setting | length > 0 }}"
# The API gates' port for services, or 0 if requests go around them.
__loopback_proxy_api_gate_port: "{{ 2652 if 'api_gate' | nebula.ha.works_around else 0 }}"
# The front-ends, starting with this host if it is one.
__loopback_proxy_nearest: >-
  {{ loopback_proxy_frontends | select('equalto', inventory_hostname) | list
  + loopback_proxy_frontends | reject('equalto', inventory_hostname) | list }}

__loopback_proxy_files:
  /etc/haproxy/loopback.cfg: "{{ lookup('nebula.ha.template', 'loopback.cfg.j2') }}"
  /etc/systemd/system/nebula-loopback.service: "{{ lookup('nebula.ha.template', 'nebula-loopback.service.j2') }}"
  # A drop-in, because a change of the unit restarts the proxy on all hosts at once.
  /etc/systemd/system/nebula-loopback.service.d/nebula-oom.conf: |
    # Written by nebula.ha.loopback_proxy: a host without memory loses backups and VMs first.
    [Service]
    OOMScoreAdjust=-500
__loopback_proxy_oned_files:
  /etc/systemd/system/opennebula.service.d/nebula-loopback.conf: "{{ lookup('nebula.ha.template', 'opennebula.service.conf.j2') }}"
  /etc/systemd/system/nebula-loopback.service.d/nebula-ha-adoption.conf: "{{ lookup('nebula.ha.template', 'adoption.conf.j2') }}"
