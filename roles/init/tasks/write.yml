---
- name: End the role in check mode
  ansible.builtin.meta: end_role
  when: ansible_check_mode

- name: Ask for confirmation
  ansible.builtin.pause:
    prompt: Type yes to accept these addresses and disks, and write {{ init_inventory }}
  register: __init_answer
  when: not init_confirm | bool

- name: Cancel an unconfirmed proposal
  ansible.builtin.fail:
    msg: >-
      No inventory was written, because 'yes' was not entered. Choose other addresses with
      `-e one_virtual_ip=ADDRESS -e init_vm_range=FIRST-LAST`. For unattended runs, pass -e init_confirm=true
  when:
    - not init_confirm | bool
    - __init_answer.user_input | default('') | trim | lower != 'yes'

- name: Write the hosts and variables
  nebula.ha.init_inventory:
    state: written
    vm_range: "{{ init_vm_range }}"
    directory: "{{ __init_scratch }}"

- name: Generate the secrets
  ansible.builtin.include_role:
    name: nebula.ha.secrets
    tasks_from: generate.yml
  vars:
    secrets_inventory: "{{ __init_scratch }}"
    secrets_names: "{{ __init_proposal.secrets }}"

# rename(2) refuses to replace a directory that has been filled since the check. A portable mv would move into it.
- name: Move the inventory into place
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -c
      - import os, sys; os.rename(*sys.argv[1:])
      - "{{ __init_scratch }}"
      - "{{ __init_directory }}"
    expand_argument_vars: false
  changed_when: true

- name: Show the next steps
  ansible.builtin.debug:
    msg:
      - "The inventory is in {{ __init_directory }}. Back up its .vault-password and group_vars/all/vault.yml, and keep them out of git."
      - ""
      - "To deploy the cloud, run these commands. Repeat the first one in every new shell."
      - "  export ANSIBLE_VAULT_PASSWORD_FILE={{ (__init_directory ~ '/.vault-password') | quote }}"
      - "  {{ (['ansible-playbook', '-i', __init_directory | quote] + __init_proposal.options) | join(' ') }} nebula.ha.site"
