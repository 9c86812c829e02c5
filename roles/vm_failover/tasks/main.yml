---
# The file contains the BMC passwords.
- name: Write the VM failover configuration
  ansible.builtin.template:
    src: vm-failover.json.j2
    dest: "{{ __vm_failover_config }}"
    owner: root
    group: oneadmin
    mode: "0640"
  no_log: true
  when:
    - __vm_failover_units | length > 0
    # In check mode the group may not be there yet.
    - not ansible_check_mode or 'ssh_packages' | nebula.ha.of_series | first in ansible_facts['packages'] | default({})
  tags: [configure]

- name: Install and start the VM failover services
  nebula.ha.service:
    packages: "{{ vm_failover_packages if __vm_failover_leads_here and __vm_failover_boards.values() | select | list else [] }}"
    files: "{{ __vm_failover_files if __vm_failover_units else {} }}"
    obsolete:
      - "{{ __vm_failover_directory }}/lib-*"
      - "{{ __vm_failover_directory }}/vm_failover"
      - "{{ __vm_failover_directory }}/zone"
    units: "{{ __vm_failover_units }}"
    stopped: "{{ [__vm_failover_unit, __vm_failover_guard, __vm_failover_agent] }}"
  tags: ["{{ ['install', 'configure', 'service'] | difference(ansible_skip_tags) }}"]
