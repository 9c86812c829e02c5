---
- name: End the role without shared storage
  ansible.builtin.meta: end_role
  when: datastore_source | length == 0
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Install the shared storage client
  nebula.ha.packages:
    name: "{{ datastore_packages }}"
    install_recommends: false
  when: datastore_packages | reject('in', ansible_facts['packages'] | default({})) | length > 0
  tags: [install]

- name: Mount the shared storage
  tags: [configure, service]
  block:
    - name: Write-protect the local directory under the mount, and inspect the storage
      nebula.ha.mount_point:
        path: "{{ __datastore_path }}"
        storage:
          cloud: "{{ datastore_cloud }}"
          datastores: "{{ datastore_ids }}"
          source: "{{ datastore_source }}"
          fstype: "{{ datastore_fstype }}"
          options: "{{ '' if __one_cephfs else __datastore_options | join(',') }}"
      register: __datastore_mounted

    # mount.yml also includes cephfs.yml.
    - name: Mount and verify the storage, or only update the client of a ready CephFS
      ansible.builtin.include_tasks: "{{ 'cephfs.yml' if __datastore_ready else 'mount.yml' }}"
      when: __one_cephfs or not __datastore_ready

    - name: Install the service that retries the mount after boot
      nebula.ha.service:
        files:
          /etc/systemd/system/nebula-ha-datastores.service: "{{ lookup('nebula.ha.template', 'nebula-ha-datastores.service.j2') }}"
        units:
          nebula-ha-datastores: {started: false}
      when: not __one_cephfs
