---
- name: Create the declared networks, images and templates
  nebula.ha.resources:
    host: "{{ resources_address }}"
    port: "{{ resources_port }}"
    datastores: "{{ resources_datastores }}"
    networks: "{{ resources_networks }}"
    images: "{{ resources_images }}"
    vm_groups: "{{ resources_vm_groups }}"
    templates: "{{ resources_templates }}"
    image_wait: "{{ resources_image_wait_s }}"
  run_once: true
  when: (resources_datastores | combine(resources_networks, resources_images, resources_vm_groups, resources_templates)) | length > 0
  tags: [service]
