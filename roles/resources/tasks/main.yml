---
- name: Create the declared accounts, networks, images and templates
  nebula.ha.resources:
    host: "{{ resources_address }}"
    port: "{{ resources_port }}"
    groups: "{{ resources_groups }}"
    users: "{{ resources_users }}"
    datastores: "{{ resources_datastores }}"
    security_groups: "{{ resources_security_groups }}"
    networks: "{{ resources_networks }}"
    images: "{{ resources_images }}"
    vm_groups: "{{ resources_vm_groups }}"
    templates: "{{ resources_templates }}"
    confine_default_vdc: true
    default_datastore: "{{ __resources_ceph_name if __one_own_ceph else omit }}"
    image_wait: "{{ resources_image_wait_s }}"
  register: __resources_result
  failed_when: __resources_result is failed and not (resources_defer_failures | bool and 'failures' in __resources_result)
  run_once: true
  tags: [service]

- name: Set the rebalancing policy of the clusters
  nebula.ha.rebalancing:
    host: "{{ resources_address }}"
    port: "{{ resources_port }}"
    policy: "{{ 'one_rebalance' | nebula.ha.setting }}"
    hosts: "{{ __resources_nodes }}"
  run_once: true
  tags: [service]
