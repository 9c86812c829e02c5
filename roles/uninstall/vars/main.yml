---
__uninstall_data: "{{ uninstall_erase | nebula.ha.uninstall_plan }}"
__uninstall_source: "{{ 'one_datastore_source' | nebula.ha.setting }}"
__uninstall_shared: "{{ __uninstall_source | length > 0 and group_names | intersect(['frontends', 'nodes']) | length > 0 }}"
# The cloud's CephFS is erased with Ceph's disks. Other shared storage is erased by one front-end for all hosts.
__uninstall_erases_shared: >-
  {{ 'images' in __uninstall_data.erased and __uninstall_shared and not __one_cephfs
  and inventory_hostname == groups['frontends'] | first }}
__uninstall_cloud: "{{ ['one_zone_name' | nebula.ha.setting, 'one_subnet' | nebula.ha.setting] | select | join(' in ') }}"
__uninstall_hosts: >-
  {{ ['frontends', 'one_web_hosts', 'balancers', 'caches', 'nodes', 'ceph_hosts'] | select('in', groups)
  | map('extract', groups) | flatten | unique }}
