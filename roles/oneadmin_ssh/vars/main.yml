---
# The hosts whose keys are known in this run.
__oneadmin_ssh_play_hosts: "{{ oneadmin_ssh_hosts | union(oneadmin_ssh_web_servers) | select('in', ansible_play_hosts) }}"
# The hosts that may log in here. A web host is exposed to users, so it accepts only front-ends and no host accepts it.
__oneadmin_ssh_authorized_hosts: >-
  {{ __oneadmin_ssh_play_hosts | select('in', oneadmin_ssh_hosts if inventory_hostname in oneadmin_ssh_hosts else groups['frontends']) }}
__oneadmin_ssh_removed_blocks: "{{ dict(oneadmin_ssh_leaving | product([''])) }}"
__oneadmin_ssh_key: /var/lib/one/.ssh/id_rsa
__oneadmin_ssh_newline: "\n"
