---
# Settings go at the top of the file, because libvirt uses the first occurrence of each.
- name: Configure libvirt and AppArmor for OpenNebula's VMs
  ansible.builtin.blockinfile:
    path: "{{ item.path }}"
    block: "{{ item.block }}"
    marker: "# {mark} {{ item.about }} of OpenNebula, written by nebula.ha.kvm_node"
    insertbefore: "{{ item.before | default(omit) }}"
    create: "{{ item.before is undefined }}"
    owner: root
    group: root
    mode: "{{ item.mode }}"
  loop: "{{ __kvm_node_files }}"
  loop_control:
    label: "{{ item.path }}"
  tags: [configure]

- name: Add oneadmin to the groups kvm and libvirt
  ansible.builtin.user:
    name: oneadmin
    groups: [kvm, libvirt]
    append: true
  tags: [configure]

- name: Let oneadmin issue the certificates of virtual TPMs
  ansible.builtin.file:
    path: /var/lib/swtpm-localca
    state: directory
    owner: oneadmin
    recurse: true
  when: __kvm_node_settings.swtpm_user | default('') == __kvm_node_tpm.swtpm_user
  tags: [configure]

- name: Check the emulator and firmware paths that OpenNebula uses
  ansible.builtin.stat:
    path: "{{ item }}"
    get_checksum: false
    get_mime: false
  loop: "{{ __kvm_node_links | list }}"
  register: __kvm_node_paths
  tags: [configure]

- name: Link the missing emulator and firmware paths
  ansible.builtin.file:
    src: "{{ __kvm_node_links[item] }}"
    dest: "{{ item }}"
    state: link
    force: "{{ ansible_check_mode }}" # the target's package may not be installed yet
  loop: "{{ __kvm_node_paths.results | rejectattr('stat.exists') | map(attribute='item') }}"
  tags: [configure]

- name: Install the libvirt hook that restores UEFI variables
  ansible.builtin.copy:
    src: restore-uefi-variables
    dest: /etc/libvirt/hooks/qemu.d/
    owner: root
    group: root
    mode: "0755"
    directory_mode: "0755"
  tags: [configure]

- name: Read the state of libvirt's services
  nebula.ha.unit_info:
    name: libvirtd
    files: [/etc/libvirt/qemu.conf, /etc/libvirt/libvirtd.conf, /etc/libvirt/hooks/qemu.d/restore-uefi-variables]
    beside: "{{ __kvm_node_network_sockets + __kvm_node_local_sockets + ['libvirt-guests.service', 'polkit.service'] }}"
  register: __kvm_node_unit
  tags: [service]

# libvirt asks polkit about each of oneadmin's connections, which starts it on demand. If polkitd was installed while packages could not
# touch services, D-Bus refuses it its name. Starting polkit is no test for that: polkit 126 reports success before it exits.
- name: Reload D-Bus so that it knows polkit's user
  ansible.builtin.systemd_service:
    name: dbus
    state: reloaded
  changed_when: false
  when: "'polkit.service' not in __kvm_node_unit.active"
  tags: [service]

# libvirt needs no network sockets, because migrations connect to it over SSH.
- name: Disable libvirt's network sockets
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: stopped
    masked: true
  loop: "{{ __kvm_node_network_sockets | difference(__kvm_node_unit.masked | difference(__kvm_node_unit.active)) }}"
  tags: [service]

# libvirtd is socket-activated and exits when idle. libvirt-guests shuts VMs down with the host, and is started unless it is disabled.
- name: Start libvirt's local sockets and libvirt-guests
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: started
    enabled: true
  loop: >-
    {{ __kvm_node_local_sockets | difference(__kvm_node_unit.active | intersect(__kvm_node_unit.enabled))
    + ['libvirt-guests.service'] | intersect(__kvm_node_unit.enabled) | difference(__kvm_node_unit.active) }}
  tags: [service]

# Restarting libvirtd does not affect running VMs.
- name: Restart libvirt with its new settings
  ansible.builtin.systemd_service:
    name: libvirtd
    state: restarted
  when: __kvm_node_unit.stale
  tags: [service]
