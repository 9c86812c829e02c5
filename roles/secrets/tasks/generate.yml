---
- name: Check whether the vault and its password exist
  ansible.builtin.stat:
    path: "{{ item }}"
    get_checksum: false
    get_mime: false
  loop:
    - "{{ secrets_vault }}"
    - "{{ secrets_password_file }}"
  register: __secrets_found

- name: Refuse a vault without its password file
  ansible.builtin.fail:
    msg: >-
      {{ secrets_vault }} exists, but its password file {{ secrets_password_file }} does not. Copy the password file from the controller
      that created the vault.
  when: __secrets_found.results[0].stat.exists and not __secrets_found.results[1].stat.exists

- name: Create the vault's password file
  ansible.builtin.copy:
    content: "{{ lookup('ansible.builtin.password', '/dev/null', length=secrets_length, chars=['ascii_letters', 'digits']) }}\n"
    dest: "{{ secrets_password_file }}"
    mode: "0600"
    force: false
  diff: false
  no_log: true

# The lookup `file` would need the password from Ansible, which does not know that of a vault that init has just written.
- name: Read the vault
  ansible.builtin.slurp:
    src: "{{ secrets_vault }}"
  register: __secrets_encrypted
  when: __secrets_found.results[0].stat.exists
  no_log: true

# The vault's existing text is preserved exactly, and missing secrets are appended.
- name: Decrypt the vault
  ansible.builtin.set_fact:
    __secrets_plain: >-
      {{ __secrets_encrypted.content | b64decode | ansible.builtin.unvault(__secrets_password)
      if __secrets_found.results[0].stat.exists else '' }}
  no_log: true

- name: Create the cloud's CA
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/ca.yml"
  when: __secrets_ca_missing

- name: Add missing secrets to the vault
  when: __secrets_missing | length > 0 or __secrets_ca_missing
  block:
    - name: Create the vault's directory
      ansible.builtin.file:
        path: "{{ secrets_vault | dirname }}"
        state: directory
        mode: "0755"

    - name: Generate missing secrets and write the vault
      ansible.builtin.include_tasks: write.yml
      vars:
        __secrets_text: "{{ __secrets_plain ~ lookup('ansible.builtin.template', 'plain.yml.j2') }}"
      when: not ansible_check_mode

- name: Write the CA certificate to the inventory
  ansible.builtin.copy:
    content: "{{ (__secrets_stored.one_ca_certificate | default(__secrets_ca.certificate)) | trim }}\n"
    dest: "{{ secrets_ca_file }}"
    mode: "0644"
  when: "'one_ca_certificate' in __secrets_stored or (__secrets_ca_missing and not ansible_check_mode)"
