---
argument_specs:
  main:
    short_description: Create the virtual networks, images, VM groups and templates declared in the inventory
    description:
      - Creates missing resources and updates those that differ. Nothing is deleted.
    options:
      resources_datastores:
        description: Datastores by name, with their attributes. Defaults to one Ceph datastore if Ceph is configured.
        type: dict
        default: !unsafe "{{ {__resources_ceph_name: __resources_ceph} if 'one_ceph_monitors' | nebula.ha.setting else {} }}"
      resources_networks:
        description: Virtual networks by name, with their attributes.
        type: dict
        no_log: true
        default: !unsafe "{{ 'one_networks' | nebula.ha.setting }}"
      resources_images:
        description: Images by name, with their attributes.
        type: dict
        no_log: true
        default: !unsafe "{{ 'one_images' | nebula.ha.setting }}"
      resources_vm_groups:
        description: VM groups by name, with their roles and affinity rules.
        type: dict
        default: !unsafe "{{ 'one_vm_groups' | nebula.ha.setting }}"
      resources_templates:
        description: Templates of virtual machines by name, with their attributes.
        type: dict
        no_log: true
        default: !unsafe "{{ 'one_templates' | nebula.ha.setting }}"
      resources_image_wait_s:
        description: Seconds to wait for new images to become ready, which may include a download.
        type: int
        default: 3600
      resources_defer_failures:
        description: Whether the run continues after a resource has failed. nebula.ha.site sets this, and fails after its health report.
        type: bool
        default: false
      resources_address:
        description: Address of the oned to call. A follower forwards changes to the leader.
        type: str
        default: !unsafe "{{ 'one_address' | nebula.ha.setting }}"
      resources_port:
        description: XML-RPC port of that oned.
        type: int
        default: !unsafe "{{ 'one_rpc_port' | nebula.ha.setting }}"
