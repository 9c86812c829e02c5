---
# An agent creates a missing key when it starts.
- name: Replace the key of the node's agent
  ansible.builtin.shell: rm -f /var/lib/nebula-vm-agent/key && systemctl try-restart nebula-vm-agent.service
  args:
    removes: /var/lib/nebula-vm-agent
  throttle: 1
  when: "'nodes' in group_names"

- name: Read the agent's new key
  ansible.builtin.shell: test ! -e /var/lib/nebula-vm-agent/key || cat /var/lib/nebula-vm-agent/key
  register: __passwords_agent_key
  changed_when: false
  no_log: true

# A follower would fetch the new key only once it leads, which fails if the node's sshd is broken by then.
- name: Give the front-end the agents' new keys
  nebula.ha.text_files:
    directories: {/var/lib/nebula-vm-failover/keys: {owner: oneadmin, group: oneadmin, mode: "0700"}}
    secret_files: >-
      {{ dict(__passwords_agents | map('regex_replace', '^', '/var/lib/nebula-vm-failover/keys/')
      | zip(__passwords_agents | map('extract', hostvars, ['__passwords_agent_key', 'stdout'])
      | map('community.general.dict_kv', 'content') | map('combine', {'owner': 'oneadmin', 'group': 'oneadmin'}))) }}
  when: "'frontends' in group_names and __passwords_agents | length > 0"
