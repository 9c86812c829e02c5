---
- name: Uninstall the cloud
  module_defaults:
    nebula.ha.uninstall:
      erase: "{{ __uninstall_data.erased }}"
      databases: ["{{ 'one_db_name' | nebula.ha.setting }}", "{{ health_agent_database | default('nebula_health_agent') }}"]
      database_users: ["{{ 'one_db_user' | nebula.ha.setting }}", nebula-agent]
      shared: "{{ __uninstall_shared }}"
      cloud: "{{ datastore_cloud | default(__uninstall_cloud) }}"
      ceph_disks: "{{ 'one_ceph_disks' | nebula.ha.setting }}"
      ceph_pool: "{{ 'one_ceph_pool' | nebula.ha.setting }}"
  block:
    - name: Validate and confirm the uninstallation
      ansible.builtin.import_tasks: confirm.yml

    # On all hosts first, so that no host is fenced and no watchdog lease is relied on.
    - name: Stop the HA manager, alerts and backups
      nebula.ha.uninstall:
        stage: supervisors

    - name: Stop the watchdog, OpenNebula and the load balancers
      nebula.ha.uninstall:
        stage: services

    - name: Check that no VM was created meanwhile
      ansible.builtin.import_tasks: check.yml
      vars:
        __uninstall_outcome: The cloud's services were stopped, and nothing was deleted. nebula.ha.site starts them again.

    - name: Mount the shared storage that an earlier run has unmounted
      ansible.posix.mount:
        src: "{{ __uninstall_source }}"
        path: /var/lib/one/datastores
        fstype: "{{ 'one_datastore_fstype' | nebula.ha.setting }}"
        opts: "{{ 'one_datastore_options' | nebula.ha.setting or 'defaults' }}"
        opts_no_log: "{{ 'one_datastore_options' | nebula.ha.setting is search('(secret|pass|password)=') }}"
        state: ephemeral
      when: __uninstall_erases_shared and __uninstall_found.pending and not __uninstall_found.mounted

    - name: Erase the shared storage
      nebula.ha.uninstall:
        stage: shared_storage
      when: __uninstall_erases_shared

    - name: Unmount the shared storage
      nebula.ha.uninstall:
        stage: mounts

    - name: Stop Ceph and MariaDB, and erase the selected data
      nebula.ha.uninstall:
        stage: data
      register: __uninstall_released

    - name: Finish an interrupted package operation
      nebula.ha.package_repair:
      when: __uninstall_released.packages.values() | select | length > 0

    - name: Remove the packages
      nebula.ha.packages:
        name: "{{ item.value }}"
        state: absent
        purge: "{{ item.key == 'purge' }}"
      loop: "{{ __uninstall_released.packages | dict2items | selectattr('value') }}"
      loop_control:
        label: "{{ item.key }}"

    - name: Delete the firewall, the keys and the collection's files
      nebula.ha.uninstall:
        stage: files

    - name: Show what stays
      ansible.builtin.debug:
        msg: >-
          The cloud {{ 'would be' if ansible_check_mode else 'is' }} uninstalled. The hosts keep their names and their network.
          {{ ('This data stays: ' ~ __uninstall_data.kept | join(', ') ~ '. Keep the inventory and its vault. '
          ~ 'Before you deploy a new cloud, run this again with -e uninstall_erase=all')
          if __uninstall_data.kept else 'nebula.ha.init can start over.' }}
      run_once: true
