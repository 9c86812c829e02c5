---
- name: Check that the mounted storage is one_datastore_source
  ansible.builtin.assert:
    that: __datastore_source_matches
    quiet: true
    fail_msg: >-
      {{ inventory_hostname }} has {{ __datastore_mounted.source }} mounted at {{ __datastore_path }}, but the inventory specifies
      {{ datastore_source }} (one_datastore_source). Correct the inventory, or move the images and VMs and unmount it first.
  when: __datastore_was_mounted

- name: Mount the shared storage within a time limit
  timeout: "{{ datastore_timeout_s }}"
  block:
    # A host with a hung mount has to fail here, before it is chosen to initialize the storage for all hosts.
    - name: Test whether the mounted storage responds
      ansible.builtin.command: stat --file-system {{ __datastore_path }}
      changed_when: false
      check_mode: false
      when: __datastore_was_mounted

    # With changed options, the state "mounted" would remount or unmount the storage under running VMs.
    - name: Mount the shared storage
      ansible.posix.mount:
        src: "{{ datastore_source }}"
        path: "{{ __datastore_path }}"
        fstype: "{{ datastore_fstype }}"
        opts: "{{ __datastore_options | join(',') }}"
        opts_no_log: "{{ datastore_options is search('(secret|pass|password)=') }}"
        state: "{{ 'present' if __datastore_was_mounted else 'mounted' }}"
      register: __datastore_fstab
      when: not __one_cephfs

    - name: Mount the cloud's CephFS
      ansible.builtin.include_tasks: cephfs.yml
      when: __one_cephfs

    - name: Wait until CephFS is mounted
      ansible.builtin.command: findmnt --mountpoint {{ __datastore_path }}
      register: __datastore_cephfs
      until: __datastore_cephfs.rc == 0
      retries: "{{ datastore_timeout_s }}"
      delay: 1
      changed_when: false
      when: __one_cephfs and not __datastore_was_mounted and not ansible_check_mode
  rescue:
    - name: Report why the shared storage is unavailable
      ansible.builtin.fail:
        msg: >-
          {{ __datastore_error }}. Check that the server is running and exports it to {{ inventory_hostname }}
          (one_datastore_source, one_datastore_options), then run this again.

- name: Report mount options that need a reboot  # noqa: no-handler
  ansible.builtin.debug:
    msg: The new mount options of {{ __datastore_path }} take effect when {{ inventory_hostname }} reboots.
  when: __datastore_was_mounted and __datastore_fstab is changed

# One host writes the sentinel and all hosts read it, which proves that they have mounted the same storage.
- name: Check that the shared storage belongs to this cloud
  when: __datastore_was_mounted or not ansible_check_mode
  block:
    - name: Create the sentinel and the datastore directories
      nebula.ha.shared_storage:
        path: "{{ __datastore_path }}"
        cloud: "{{ datastore_cloud }}"
        datastores: "{{ datastore_ids }}"
        timeout: "{{ datastore_timeout_s }}"
        state: initialized
      register: __datastore_initialized
      # After a failed run_once task, Ansible does not reliably run the rescue section on the other hosts.
      when: ansible_check_mode or inventory_hostname == ansible_play_hosts[0]

    - name: Verify the sentinel and oneadmin's write access
      nebula.ha.shared_storage:
        path: "{{ __datastore_path }}"
        cloud: "{{ datastore_cloud }}"
        timeout: "{{ datastore_timeout_s }}"
      # Clients cache the directory's previous owner for a few seconds.
      register: __datastore_verified
      until: not __datastore_verified.rejected | default(false)
      retries: 3
      delay: 2
      when: not (ansible_check_mode and __datastore_initialized is changed)
  rescue:
    # Storage that is merely slow, such as an NFS server in its grace period, stays mounted and in fstab.
    - name: Unmount the rejected storage
      ansible.posix.mount:
        path: "{{ __datastore_path }}"
        fstype: "{{ datastore_fstype }}"
        src: "{{ datastore_source }}"
        state: "{{ item }}"
      loop: [unmounted, absent_from_fstab]
      timeout: "{{ datastore_timeout_s }}"
      when: not __datastore_was_mounted and not __one_cephfs and ansible_failed_result.rejected | default(false)

    - name: Report why the shared storage cannot be used
      ansible.builtin.fail:
        msg: "{{ __datastore_error }}"
