---
- name: Check for an interrupted update
  ansible.builtin.stat:
    path: "{{ __maintain_marker }}"
  register: __maintain_marker_file

# Runs even without the marker: after an interrupted automatic update, apt would fail only once the host is out of service.
- name: Finish interrupted package installations
  nebula.ha.package_repair:
  register: __maintain_repair

# Even recent lists are updated, or the host would miss an update that was just published.
- name: Update apt's package lists
  nebula.ha.packages:
    update_cache: true
  changed_when: false

# apt fails on packages that are not repaired yet, which is their state in check mode.
- name: Check for system updates
  nebula.ha.packages:
    upgrade: dist
  check_mode: true
  register: __maintain_updates
  when:
    - not __maintain_marker_file.stat.exists
    - __maintain_repair is not changed

# Automatic updates may have installed a kernel or library already. The role update_policy leaves the restart to this role.
# So does package_repair, which restarts no service.
- name: Check for a pending reboot
  ansible.builtin.stat:
    path: "{{ item }}"
  loop: [/run/reboot-required, /run/nebula-ha-reboot-required]
  register: __maintain_reboot_required

- name: List services that use outdated libraries
  ansible.builtin.command:
    cmd: /usr/sbin/needrestart -b -l -r l
    removes: /usr/sbin/needrestart
  register: __maintain_outdated
  changed_when: false
  check_mode: false

- name: List VMs that run an outdated QEMU
  nebula.ha.qemu_info:
  register: __maintain_qemu
  when: __maintain_node
