---
# After the load balancers, so that the cloud is reachable while images are downloaded.
- name: Create the declared resources
  hosts: frontends
  become: true
  gather_facts: false
  tasks:
    - name: Apply the declared resources
      ansible.builtin.import_role: {name: nebula.ha.resources, rolespec_validate: false}
      vars:
        resources_defer_failures: true
