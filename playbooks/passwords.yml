---
# Rotates the oneadmin and database passwords while the cloud keeps running, and stores them in the vault. -e passwords_all=true also
# replaces the hosts' keys, Ceph's keys, the backups' password, the CA and the vault password. The next run completes an interrupted one.
#
# oneadmin comes first, because it can read the hosts' other secrets. The vault records how far passwords_all has come.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Check the request
  import_playbook: passwords_steps/checks.yml

- name: Replace oneadmin's SSH keys
  import_playbook: passwords_steps/ssh_keys.yml
  when: passwords_all | default(false) | bool and not ansible_check_mode and secrets_rotation_began is undefined

- name: Rotate the passwords
  import_playbook: passwords_steps/accounts.yml
  when: not passwords_all | default(false) | bool or secrets_rotation_began is undefined

- name: Replace the other secrets
  import_playbook: passwords_steps/keys.yml
  when: passwords_all | default(false) | bool and not ansible_check_mode and secrets_rotation_migrates is undefined

- name: Give the VMs Ceph's new key, and replace the vault password
  import_playbook: passwords_steps/finish.yml
  when: passwords_all | default(false) | bool and not ansible_check_mode

- name: Report the cloud's health
  import_playbook: nebula.ha.health
  vars:
    health_attempts: 3
    health_settle_s: 180
    health_tolerated: [ceph_osd_down, disk_failing]  # a dead disk, whose data Ceph has rebuilt unless it reports ceph_degraded too
