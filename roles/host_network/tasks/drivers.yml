---
- name: Find the settings of OpenNebula's network drivers
  ansible.builtin.stat:
    path: "{{ item }}"
    get_checksum: false
    get_mime: false
  loop: "{{ __host_network_driver_files }}"
  register: __host_network_drivers

# Otherwise the last VM to leave deletes a bridge whose only other port is its network's PHYDEV, and the host's address with it.
- name: Stop OpenNebula from deleting empty bridges
  ansible.builtin.lineinfile:
    path: "{{ item }}"
    regexp: "^:keep_empty_bridge:"
    line: ":keep_empty_bridge: true"
  loop: "{{ __host_network_drivers.results | selectattr('stat.exists') | selectattr('stat.isreg') | map(attribute='item') }}"
