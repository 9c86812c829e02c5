---
- name: Create the user oneadmin
  ansible.builtin.include_tasks:
    file: install.yml
    apply:
      tags: [install]
  when: oneadmin_ssh_packages | reject('in', ansible_facts['packages'] | default({})) | length > 0
  tags: [install]

# Each host has its own key pair, and the private key never leaves it.
# Both files have one block per host, so that hosts excluded by --limit keep their entries. An empty block is removed.
- name: Create oneadmin's SSH key pair and add all hosts to ssh_known_hosts
  nebula.ha.ssh_client:
    user: oneadmin
    path: "{{ __oneadmin_ssh_key }}"
    key_only: "{{ __preflight_facts.facts.sshd.usepam | default([]) == ['no'] }}"
    author: nebula.ha.oneadmin_ssh
    known_hosts: "{{ __oneadmin_ssh_play_hosts | nebula.ha.ssh_blocks('known_hosts', hostvars) | combine(__oneadmin_ssh_removed_blocks) }}"
  register: __oneadmin_ssh_pair
  tags: [configure]

- name: Add all hosts' keys to oneadmin's authorized_keys
  nebula.ha.text_blocks:
    path: /var/lib/one/.ssh/authorized_keys
    owner: oneadmin
    group: oneadmin
    mode: "0600"
    author: nebula.ha.oneadmin_ssh
    blocks: >-
      {{ __oneadmin_ssh_authorized_hosts | nebula.ha.ssh_blocks('authorized_keys', hostvars) | combine(__oneadmin_ssh_removed_blocks) }}
  # In check mode, a new host has neither the user nor a key.
  when: __oneadmin_ssh_pair.public_key | length > 0
  tags: [configure]
