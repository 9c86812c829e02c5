---
# The last occurrence of a setting counts. Exit status 1 means that a file does not exist.
- name: Find the network drivers' settings that delete empty bridges
  ansible.builtin.command:
    argv: "{{ ['find'] + __host_network_driver_files + ['-type', 'f', '!', '-exec'] + __host_network_grep + [';', '-print'] }}"
  vars:
    __host_network_grep: [grep, --quiet, --null-data, --perl-regexp, "(?ms)^:keep_empty_bridge: true$(?!.*^:keep_empty_bridge:)", "{}"]
  register: __host_network_drivers
  changed_when: false
  check_mode: false
  failed_when: __host_network_drivers.rc not in [0, 1]

# Otherwise the last VM to leave deletes a bridge whose only other port is its network's PHYDEV, and the host's address with it.
- name: Stop OpenNebula from deleting empty bridges
  ansible.builtin.lineinfile:
    path: "{{ item }}"
    regexp: "^:keep_empty_bridge:"
    line: ":keep_empty_bridge: true"
  loop: "{{ __host_network_driver_files | select('in', __host_network_drivers.stdout_lines) }}"
