---
# The package that creates the user does not create this directory. The packages that do are installed later.
- name: Create oneadmin's .ssh directory
  ansible.builtin.file:
    path: /var/lib/one/.ssh
    state: directory
    owner: oneadmin
    group: oneadmin
    mode: "0700"

# Each host has its own key pair, and the private key never leaves it. An existing pair is kept.
- name: Create oneadmin's SSH key pair
  community.crypto.openssh_keypair:
    path: /var/lib/one/.ssh/id_rsa
    type: rsa
    regenerate: never
    owner: oneadmin
    group: oneadmin
  register: __oneadmin_ssh_pair

# One block per host, so that hosts excluded by --limit keep their entries. An empty block is removed.
- name: Add all hosts' keys to ssh_known_hosts and authorized_keys
  nebula.ha.text_blocks:
    path: "{{ item.path }}"
    owner: "{{ item.owner }}"
    group: "{{ item.owner }}"
    mode: "{{ item.mode }}"
    author: nebula.ha.oneadmin_ssh
    blocks: "{{ item.hosts | nebula.ha.ssh_blocks(item.kind, hostvars) | combine(__oneadmin_ssh_removed_blocks) }}"
  loop: "{{ __oneadmin_ssh_files }}"
  loop_control:
    label: "{{ item.path }}"
