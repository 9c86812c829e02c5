---
# Hosts and SSH access for `make lab`. Set LAB_SUBNET if the default subnet is in use.
lab_name: lab
lab_subnet: "{{ lookup('ansible.builtin.env', 'LAB_SUBNET', default='10.213.77.0/24') }}"

ansible_user: operator
ansible_ssh_private_key_file: "/var/lib/nebula-lab/{{ lab_name }}/id_ed25519"
# The lab writes known_hosts, and closes the SSH control sockets when it is destroyed.
# BindAddress is the lab's gateway: without a lab, ssh fails instead of taking the default route.
ansible_ssh_common_args: >-
  -o BindAddress={{ lab_subnet | ansible.utils.nthhost(1) }}
  -o UserKnownHostsFile=/var/lib/nebula-lab/{{ lab_name }}/known_hosts
  -o StrictHostKeyChecking=yes -o IdentitiesOnly=yes
ansible_control_path_dir: "/var/lib/nebula-lab/{{ lab_name }}/ssh"

# The package source is fixed when the lab is created: ONE_SOURCE, else lab_source, else detected.
lab_source: ""
one_source: "{{ (lookup('ansible.builtin.file', '/var/lib/nebula-lab/' ~ lab_name ~ '/source') | from_json).one_source }}"
