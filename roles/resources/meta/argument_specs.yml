---
argument_specs:
  main:
    short_description: Create the accounts, virtual networks, images, VM groups and templates declared in the inventory
    description:
      - Creates missing resources and updates those that differ. Nothing is deleted.
    options:
      resources_groups:
        description: Groups by name, with their administrators, quotas and what they may use. Defaults to the cloud's C(one_groups).
        type: dict
      resources_users:
        description: Users by name, with their groups, passwords and quotas. Defaults to the cloud's C(one_users).
        type: dict
      resources_datastores:
        description: Datastores by name, with their attributes. Defaults to one Ceph datastore if Ceph is configured.
        type: dict
      resources_security_groups:
        description: Security groups by name, with their rules. Defaults to the cloud's C(one_security_groups).
        type: dict
      resources_networks:
        description: Virtual networks by name, with their attributes. Defaults to the cloud's C(one_networks).
        type: dict
      resources_images:
        description: Images by name, with their attributes. Defaults to the cloud's C(one_images).
        type: dict
      resources_vm_groups:
        description: VM groups by name, with their roles and affinity rules. Defaults to the cloud's C(one_vm_groups).
        type: dict
      resources_templates:
        description: Templates of virtual machines by name, with their attributes. Defaults to the cloud's C(one_templates).
        type: dict
      resources_image_wait_s:
        description: Seconds to wait for new images to become ready, which may include a download.
        type: int
        default: 3600
      resources_defer_failures:
        description: Whether the run continues after a resource has failed. nebula.ha.site sets this.
        type: bool
        default: false
      resources_address:
        description: Address of the oned to call. A follower forwards changes to the leader. Defaults to the cloud's C(one_address).
        type: str
      resources_port:
        description: XML-RPC port of that oned. Defaults to the cloud's C(one_rpc_port).
        type: int
