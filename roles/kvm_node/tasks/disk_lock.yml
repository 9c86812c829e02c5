---
- name: Install the disk lock, and record the disks of running VMs
  nebula.ha.service:
    files: >-
      {{ lookup('nebula.ha.program', 'disk_lock', directory='/usr/local/lib/nebula-ha/disk-lock', executable=true,
      launchers={__kvm_node_lock_command: 'cli'}) | combine(__kvm_node_lock_units) }}
    units:
      nebula-disk-lock.path:
        restart: "{{ __kvm_node_lock_units | list }}"
        at_once: true
  tags: "{{ 'configure service' | nebula.ha.step_tags }}"
