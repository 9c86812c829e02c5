---
- name: Find the node's agent
  ansible.builtin.stat:
    path: /var/lib/nebula-vm-agent
  register: __passwords_agent

# An agent creates a missing key when it starts. A repeated run skips it, because it cannot stop while CephFS hangs.
- name: Replace the key of the node's agent
  ansible.builtin.shell:
    cmd: rm -f key && systemctl try-restart nebula-vm-agent.service && rm -f rotated-* && touch {{ __passwords_agent_marker }}
    chdir: /var/lib/nebula-vm-agent
    creates: "{{ __passwords_agent_marker }}"
  throttle: 1
  when: "'nodes' in group_names and __passwords_agent.stat.exists"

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
