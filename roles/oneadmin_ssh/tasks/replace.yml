---
# Every host accepts the old and the new keys before any host uses its new one.
- name: Read oneadmin's current SSH key
  nebula.ha.ssh_client:
    user: oneadmin
    path: "{{ __oneadmin_ssh_key }}"
    author: nebula.ha.oneadmin_ssh
  register: __oneadmin_ssh_old

- name: Create oneadmin's next SSH key
  nebula.ha.ssh_client:
    user: oneadmin
    path: "{{ __oneadmin_ssh_key }}.next"
    author: nebula.ha.oneadmin_ssh
  register: __oneadmin_ssh_pair

# The list outlasts an interrupted run, after which the old private key may be gone.
- name: Record the key to revoke
  ansible.builtin.lineinfile:
    path: "{{ __oneadmin_ssh_key }}.retired"
    line: "{{ __oneadmin_ssh_old.public_key.split()[1] }}"
    create: true
    owner: oneadmin
    group: oneadmin
    mode: "0600"

- name: Authorize the old and the new keys
  nebula.ha.text_blocks:
    <<: &authorized_keys
      path: /var/lib/one/.ssh/authorized_keys
      owner: oneadmin
      group: oneadmin
      mode: "0600"
      author: nebula.ha.oneadmin_ssh
    blocks: >-
      {{ dict(__oneadmin_ssh_authorized_hosts | zip(__oneadmin_ssh_authorized_hosts
      | map('extract', hostvars, ['__oneadmin_ssh_old', 'public_key'])
      | zip((__oneadmin_ssh_authorized_hosts | nebula.ha.ssh_blocks('authorized_keys', hostvars)).values())
      | map('join', __oneadmin_ssh_newline))) }}

# ssh refuses a private key beside a public key that does not match it.
- name: Switch to the new key
  ansible.builtin.shell: rm -f id_rsa.pub && mv -T id_rsa.next id_rsa && mv -T id_rsa.next.pub id_rsa.pub
  args:
    chdir: "{{ __oneadmin_ssh_key | dirname }}"
  changed_when: true

- name: Load the new key into oned's SSH agent
  ansible.builtin.systemd_service:
    name: opennebula-ssh-agent
    state: reloaded
  when: "'frontends' in group_names"

- name: Authorize only the new keys
  nebula.ha.text_blocks:
    <<: *authorized_keys
    blocks: "{{ __oneadmin_ssh_authorized_hosts | nebula.ha.ssh_blocks('authorized_keys', hostvars) }}"

- name: Read the keys to revoke
  ansible.builtin.slurp:
    src: "{{ __oneadmin_ssh_key }}.retired"
  register: __oneadmin_ssh_retired

# OpenNebula's package authorizes a host's own key, and an adopted cloud has more such lines.
- name: Remove the old keys outside the marked blocks
  ansible.builtin.lineinfile:
    path: /var/lib/one/.ssh/authorized_keys
    regexp: >-
      {{ (ansible_play_hosts | map('extract', hostvars, ['__oneadmin_ssh_retired', 'content']) | map('b64decode') | join(' ')).split()
      | map('regex_escape') | join('|') }}
    state: absent

- name: Delete the list of revoked keys
  ansible.builtin.file:
    path: "{{ __oneadmin_ssh_key }}.retired"
    state: absent
