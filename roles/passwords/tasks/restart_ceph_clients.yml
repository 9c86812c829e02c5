---
- name: Record that the host is being evacuated
  ansible.builtin.copy:
    content: ""
    dest: "{{ __passwords_marker }}"
    mode: "0644"

# Not with the role maintain: that stops the host's monitor, and VMs with the old key could not connect to another.
- name: Migrate the VMs off the node
  nebula.ha.evacuation:
    <<: &migration
      host: "{{ __passwords_frontend_address }}"
      port: "{{ passwords_port }}"
      name: "{{ inventory_hostname }}"
      wait: 0
      stall: "{{ 'one_migration_stall_s' | nebula.ha.setting }}"
      report_s: 15
      touch: "{{ __one_rotation_marker }}"
    remember: true
    notice: >-
      Evacuating {{ inventory_hostname }}. If this run is interrupted or fails, repeat the command at once: the node stays disabled, and
      VMs with Ceph's old key lose their disks after a monitor restarts.
  delegate_to: "{{ __passwords_frontend }}"
  throttle: 1
  when: "'nodes' in group_names"

- name: Mount the shared storage with the new key
  when: __one_cephfs
  block:
    - name: Wait for the operations that use the mount
      nebula.ha.leader_operations:
        host: "{{ passwords_address }}"
        port: "{{ passwords_port }}"
        wait: 86400
        report_s: 15
        touch: "{{ __one_rotation_marker }}"
      when: "'frontends' in group_names"

    - name: Restart the CephFS client
      nebula.ha.service:
        units: {nebula-cephfs.service: {at_once: true, restart: ["{{ __passwords_keyring }}"]}}

    - name: Wait until the shared storage is mounted
      ansible.builtin.command: findmnt --types fuse.ceph-fuse --mountpoint /var/lib/one/datastores
      register: __passwords_mount
      changed_when: false
      until: __passwords_mount.rc == 0
      retries: "{{ passwords_timeout_s | int // 2 }}"
      delay: 2

- name: Return the node to service
  when: "'nodes' in group_names"
  block:
    - name: Enable the node and wait until the zone monitors it
      ansible.builtin.include_role:
        name: nebula.ha.kvm_node
        tasks_from: register.yml
      vars:
        kvm_node_state: enabled
        kvm_node_frontend: "{{ __passwords_frontend }}"

    - name: Migrate the VMs back to the node
      nebula.ha.evacuation:
        <<: *migration
        state: returned
      delegate_to: "{{ __passwords_frontend }}"
      throttle: 1

- name: Record that the host is done
  ansible.builtin.file:
    path: "{{ __passwords_marker }}"
    state: absent
