---
__remove_hosts: "{{ (remove_host.split(',') if remove_host is string else remove_host) | map('trim') | select | unique | list }}"

__remove_ceph_hosts: "{{ groups['ceph_hosts'] | default([]) | intersect(__remove_hosts) }}"
# A remaining host of this play that can run Ceph's commands.
__remove_ceph_admin: "{{ ansible_play_hosts | select('in', groups['ceph_hosts']) | reject('in', __remove_hosts) | first }}"
# The groups to which this host belongs.
__remove_groups: >-
  {{ {'frontends': remove_frontends, 'one_web_hosts': remove_web_servers, 'caches': remove_caches, 'balancers': remove_balancers,
  'nodes': remove_nodes} | dict2items | selectattr('value', 'contains', inventory_hostname) | map(attribute='key') | list }}
