---
# The module fails while VMs run on the node. The oneadmin_ssh role removes the node's SSH keys, based on one_leaving.
- name: Delete the node from the zone
  nebula.ha.host:
    host: "{{ __kvm_node_frontend_address }}"
    port: "{{ kvm_node_port }}"
    name: "{{ kvm_node_name }}"
    state: absent
  delegate_to: "{{ kvm_node_frontend }}"
  throttle: 5 # below sshd's MaxStartups and MaxSessions
  tags: [service]
