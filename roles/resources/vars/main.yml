---
# Attributes for OpenNebula's Ceph driver. It copies images through the nodes in BRIDGE_LIST and skips those that are down.
__resources_ceph:
  TYPE: IMAGE_DS
  DS_MAD: ceph
  TM_MAD: ceph
  DISK_TYPE: RBD
  BRIDGE_LIST: "{{ 'nodes' | nebula.ha.staying | join(' ') }}"
  CEPH_CONF: "{{ __one_ceph_conf }}"
  CEPH_HOST: "{{ 'one_ceph_monitors' | nebula.ha.setting | join(' ') }}"
  CEPH_SECRET: "{{ __one_ceph_secret }}"
  CEPH_USER: "{{ 'one_ceph_user' | nebula.ha.setting }}"
  POOL_NAME: "{{ 'one_ceph_pool' | nebula.ha.setting }}"
  # A VM's disks are in Ceph and its other files on the shared storage, so any node can run it. Without these three attributes, OpenNebula
  # 7.4 starts such VMs only with a node-local system datastore, which is lost with the node.
  CLONE_TARGET_SHARED: SELF
  LN_TARGET_SHARED: NONE
  DISK_TYPE_SHARED: RBD

# The nodes' names in the zone.
__resources_nodes: >-
  {{ 'nodes' | nebula.ha.staying
  + 'nodes' | nebula.ha.staying | map('extract', hostvars) | selectattr('kvm_node_name', 'defined')
  | map(attribute='kvm_node_name') | list }}
