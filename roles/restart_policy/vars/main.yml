---
# The packaged services of each group, with the seconds before their first restart. Ceph's daemons have their own rules in the role
# ceph_cluster.
__restart_policy_delays:
  cloud: {chrony: 1, ssh: 1}
  # oned can exit with status 0 when it loses its database. A condition in their units keeps the last three from restarting on a follower.
  frontends:
    {mariadb: 5, opennebula: 5, opennebula-scheduler: 5, opennebula-ssh-agent: 1, opennebula-flow: 5, opennebula-gate: 5, opennebula-hem: 5}
  one_web_hosts: {opennebula-fireedge: 1, opennebula-guacd: 1, opennebula-novnc: 1, opennebula-sunstone: 5}
  caches: {memcached: 1}
  # HAProxy is back before keepalived's check would move the virtual IP.
  balancers: {haproxy: 0.1, keepalived: 1}
  nodes: {libvirtd: 1, virtlogd: 1}

# The units that must keep time, by CPU weight and group. Any weight makes the kernel share the CPU by unit, after which Nice= ranks only
# within one. The default is 100. The node agent and ceph-fuse have their weights in their own units.
# system.slice and machine.slice keep the default: VMs then cannot take more than half from the services, nor the services from them.
__restart_policy_weights:
  # These need little CPU time, and a delay of seconds moves an address, kills oned or freezes VMs.
  10000:
    frontends: [nebula-health-agent, nebula-fence, nebula-outlived-leader, nebula-oned-start, nebula-gateway-vrrp]
    balancers: [keepalived]
    nodes: [nebula-vm-guard]
  # These must respond within a timeout, or others wait for them. Their weights are equal, so that oned's drivers cannot starve Ceph.
  1000:
    cloud: [dbus, ssh, systemd-journald]
    frontends: [mariadb, opennebula, opennebula-ssh-agent, nebula-api-gate, nebula-vm-failover, nebula-leader-services]
    one_web_hosts: [nebula-loopback]
    caches: [memcached]
    balancers: [haproxy]
    nodes: [libvirtd, nebula-relief]
    # An instance competes only within its template's slice.
    ceph_hosts: ['system-ceph\x2dmon.slice', 'system-ceph\x2dosd.slice', 'system-ceph\x2dmds.slice']
  # Logins must work beside a busy oned, but many users must not slow the zone.
  300:
    one_web_hosts: [opennebula-fireedge, opennebula-sunstone]

# The services of this host, with their delays.
__restart_policy_units: >-
  {%- set found = {} -%}
  {%- for group, units in __restart_policy_delays.items() if group == 'cloud' or inventory_hostname in group | nebula.ha.staying -%}
  {%- set _ = found.update(units) -%}
  {%- endfor -%}
  {{ found }}

# systemd never lowers a service's restart counter by itself, so the pause would keep growing for months.
__restart_policy_reset: >-
  {{ {'/etc/systemd/system/nebula-restart-reset.service': lookup('nebula.ha.template', 'reset.service.j2'),
  '/etc/systemd/system/nebula-restart-reset.timer': lookup('nebula.ha.template', 'reset.timer.j2')}
  if 'restart_backoff' | nebula.ha.of_system else {} }}

__restart_policy_files: >-
  {%- set files = [] -%}
  {%- for unit, delay in __restart_policy_units.items() -%}
  {%- set _ = files.append(['/etc/systemd/system/' ~ unit ~ '.service.d/nebula-restart.conf',
  lookup('nebula.ha.template', 'drop-in.conf.j2', template_vars={'delay': delay})]) -%}
  {%- endfor -%}
  {%- for weight, by_group in __restart_policy_weights.items() -%}
  {%- for group, names in by_group.items() if group == 'cloud' or inventory_hostname in group | nebula.ha.staying -%}
  {%- set text = lookup('nebula.ha.template', 'weight.conf.j2', template_vars={'weight': weight, 'is_slice': '.slice' in names[0]}) -%}
  {%- for name in names -%}
  {%- set _ = files.append(['/etc/systemd/system/' ~ name ~ ('' if '.slice' in name else '.service') ~ '.d/nebula-weight.conf', text]) -%}
  {%- endfor -%}
  {%- endfor -%}
  {%- endfor -%}
  {{ dict(files) | combine(__restart_policy_reset) }}
