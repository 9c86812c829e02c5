---
- name: Check that the firewall keeps the SSH port open
  ansible.builtin.include_tasks:
    file: ssh_port.yml
    apply:
      tags: [configure]
  # Preflight has found the port, unless the role runs alone.
  when: ansible_facts['ssh_port'] | default(-1) | int not in [0] + firewall_ssh_ports
  tags: [configure]

# The role nft_table has the tags install, configure and service.
- name: Open ports to the hosts that need them
  ansible.builtin.import_role:
    name: nebula.ha.nft_table
    rolespec_validate: false
  vars:
    nft_table_name: firewall
    nft_table_description: Restrict the cloud's ports to the hosts that need them
    nft_table_packages: "{{ firewall_packages }}"
    nft_table_rules: "{{ lookup('nebula.ha.template', 'rules.nft.j2') }}"
    nft_table_output_rules: "{{ lookup('nebula.ha.template', 'local.nft.j2') }}"
