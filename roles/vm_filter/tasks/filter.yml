---
# Exit status 1 means that a directory does not exist.
- name: Find the network drivers
  ansible.builtin.command:
    argv: "{{ ['find'] + __vm_filter_drivers + ['-maxdepth', '0', '-type', 'd'] }}"
  register: __vm_filter_found
  changed_when: false
  check_mode: false
  failed_when: __vm_filter_found.rc not in [0, 1]
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Install the VM filter and the network drivers' hooks
  nebula.ha.service:
    packages: "{{ ['dnsmasq-base', 'ethtool', 'iptables', 'nftables', 'sudo'] if __vm_filter_is_node else [] }}"
    directories: "{{ dict(__vm_filter_hook_directories | product([{'owner': 'oneadmin', 'group': 'oneadmin', 'mode': '0750'}])) }}"
    files: >-
      {{ (__vm_filter_node_files if __vm_filter_is_node else {})
      | combine(__vm_filter_frontend_files if __vm_filter_is_frontend else {})
      | combine(dict(__vm_filter_hook_directories | map('regex_replace', '$', '/nebula-ha') | product([__vm_filter_hook]))) }}
    units: "{{ __vm_filter_units }}"
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
