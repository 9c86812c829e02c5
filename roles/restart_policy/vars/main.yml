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
  {{ dict(files) | combine(__restart_policy_reset) }}
