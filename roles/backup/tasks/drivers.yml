---
- name: Find OpenNebula's transfer drivers
  ansible.builtin.stat:
    path: "{{ item }}/lib/backup_qcow2.rb"
    get_checksum: false
    get_mime: false
  # The front-ends' copy, and the one that OpenNebula has made on a registered node.
  loop: [/var/lib/one/remotes/tm, /var/tmp/one/tm]
  register: __backup_drivers

- name: Install the corrections
  ansible.builtin.copy:
    src: nebula_{{ item.1 }}.rb
    dest: "{{ item.0 }}/lib/nebula_{{ item.1 }}.rb"
    owner: oneadmin
    group: oneadmin
    mode: "0644"
  loop: "{{ __backup_driver_copies | product(__backup_corrections) | list }}"

- name: Have full backups read running VMs through libvirt
  ansible.builtin.lineinfile:
    path: "{{ item }}/lib/backup_qcow2.rb"
    line: require_relative 'nebula_live_backup'
    insertafter: ^require_relative 'backup_kvm'$
    state: "{{ 'present' if 'live_backup' | nebula.ha.works_around else 'absent' }}"
  loop: "{{ __backup_driver_copies }}"

- name: Have full backups remove each disk's own bitmaps
  ansible.builtin.lineinfile:
    path: "{{ item }}/lib/backup_qcow2.rb"
    line: require_relative 'nebula_stale_bitmaps'
    insertafter: ^require_relative 'backup_kvm'$
    state: "{{ 'present' if 'stale_bitmaps' | nebula.ha.works_around else 'absent' }}"
  loop: "{{ __backup_driver_copies }}"

- name: Replace the export of Ceph disks
  ansible.builtin.lineinfile:
    path: "{{ item }}/lib/backup_rbd.rb"
    line: require_relative 'nebula_ceph_export'
    insertafter: ^require 'DriverLogger'$
    state: "{{ 'present' if 'ceph_export' | nebula.ha.works_around else 'absent' }}"
  loop: "{{ __backup_driver_copies }}"

- name: Keep the repository's credentials out of VMs' logs
  ansible.builtin.lineinfile:
    path: "{{ item }}/lib/tm_action.rb"
    line: require_relative 'nebula_backup_secrets'
    state: "{{ 'present' if 'backup_secrets' | nebula.ha.works_around else 'absent' }}"
  loop: "{{ __backup_driver_copies }}"

- name: Have Ceph's driver back up Ceph disks
  ansible.builtin.lineinfile:
    path: /var/lib/one/remotes/tm/{{ item | join('/') }}
    line: require_relative '../lib/nebula_ceph_backup'
    insertbefore: ^_?vm_xml = STDIN.read$
    state: "{{ 'present' if 'ceph_backup' | nebula.ha.works_around else 'absent' }}"
  loop: "{{ ['shared', 'qcow2'] | product(['prebackup', 'prebackup_live', 'postbackup', 'postbackup_live']) | list }}"
  when: __backup_frontend and '/var/lib/one/remotes/tm' in __backup_driver_copies

- name: Have the restic driver check the IDs in backup images
  ansible.builtin.lineinfile:
    path: /var/lib/one/remotes/datastore/restic/restic.rb
    line: require_relative '../../tm/lib/nebula_backup_ids'
    state: "{{ 'present' if 'backup_ids' | nebula.ha.works_around else 'absent' }}"
  when: __backup_frontend and '/var/lib/one/remotes/tm' in __backup_driver_copies
