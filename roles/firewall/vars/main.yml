---
__firewall_policy: >-
  {{ inventory_hostname | nebula.ha.firewall_rules(groups, hostvars,
  series=ansible_facts['one_release'] | default('one_version' | nebula.ha.setting, true),
  ports=firewall_ports | combine(__one_monitoring_switches, {'one_acme_directory': 'one_acme_directory' | nebula.ha.setting,
  'one_gateway_uplinks': 'one_gateway_uplinks' | nebula.ha.setting}),
  floating=firewall_virtual_ip, leaving=firewall_leaving, trusted=firewall_trusted_sources) }}

# The server port of Ansible's SSH connection, or 0 for another connection type.
__firewall_ssh_port: "{{ ansible_facts['ssh_port'] | default(([0] + __firewall_connection.stdout | default('') | split) | last) }}"

__firewall_last_system_uid: "{{ ansible_facts['last_system_uid'] | default(999) }}"
