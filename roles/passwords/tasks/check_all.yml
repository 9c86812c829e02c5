---
# The migrations cannot wait for a host that has failed.
- name: Require the whole cloud
  ansible.builtin.fail:
    msg: >-
      Nothing was changed, because a host that is left out would keep revoked keys. Run this without --limit, tags and secrets_names,
      and finish the removal of any host in one_leaving.
  when: >-
    (ansible_limit is defined and secrets_rotation_migrates is undefined) or not __one_complete_run or secrets_names is defined
    or 'one_leaving' | nebula.ha.setting | length > 0
  run_once: true

- name: Require a connection to the host
  ansible.builtin.ping:

- name: Read OpenNebula's release
  ansible.builtin.include_role: {name: nebula.ha.preflight, tasks_from: release.yml, rolespec_validate: false}
  when: secrets_rotation_migrates is undefined

- name: Read the ID of the Ceph cluster
  nebula.ha.ceph_host_info:
    name: "{{ inventory_hostname }}"
  register: __passwords_ceph
  when: "'ceph_hosts' in group_names"

- name: Require the vault that deployed the Ceph cluster
  ansible.builtin.fail:
    msg: >-
      Nothing was changed. one_ceph_secret is not that of the Ceph cluster on {{ inventory_hostname }}. Use the vault that deployed it,
      or run nebula.ha.site if the host is new.
  when: "'ceph_hosts' in group_names and __passwords_ceph.fsid != (inventory_hostname | nebula.ha.ceph_layout).fsid"

- name: Require the vault of an unfinished rotation
  ansible.builtin.include_role: {name: nebula.ha.ceph_cluster, tasks_from: require_known_rotation.yml, rolespec_validate: false}
  vars:
    __ceph_cluster_info: "{{ __passwords_ceph }}"
  when: "'ceph_hosts' in group_names"

# An interrupted rotation may be the cause of what these checks would find.
- name: Check the backups and Ceph
  when: secrets_rotation_began is undefined
  block:
    - name: Check that the backup service can replace its password
      ansible.builtin.command:
        argv: [/usr/local/sbin/nebula-backup, rekey, --help]
      register: __passwords_rekey
      changed_when: false
      failed_when: false
      check_mode: false
      when: __one_backups and 'frontends' in group_names

    - name: Require this release's backup service
      ansible.builtin.fail:
        msg: "Nothing was changed. The backup service on {{ inventory_hostname }} is missing or outdated: run nebula.ha.site first."
      when: __passwords_rekey.rc | default(0) != 0

    - name: Require a usable backup repository
      ansible.builtin.command:
        argv: [/usr/local/sbin/nebula-backup, list]
      changed_when: false
      check_mode: false
      when: __one_backups and inventory_hostname == __passwords_frontend

    - name: Require that failed disks are rebuilt, and that Ceph's keys can be replaced
      nebula.ha.ceph_keys:
        secret: "{{ 'one_ceph_secret' | nebula.ha.setting }}"
        users: ["client.{{ 'one_ceph_user' | nebula.ha.setting }}"]
      check_mode: true
      when: "'ceph_hosts' in group_names"

    - name: Require that Ceph can do without any one host
      nebula.ha.ceph_maintenance:
        name: "{{ inventory_hostname }}"
        state: expendable
        wait: "{{ passwords_timeout_s }}"
      when: "'ceph_hosts' in group_names"

    - name: Plan the migrations that give the VMs Ceph's new key
      nebula.ha.evacuation:
        host: "{{ __passwords_frontend_address }}"
        port: "{{ passwords_port }}"
        name: "{{ inventory_hostname }}"
      delegate_to: "{{ __passwords_frontend }}"
      throttle: 5
      check_mode: true
      changed_when: false
      register: __passwords_plan
      when: __one_own_ceph and 'nodes' in group_names

    - name: Require that the node is in service
      ansible.builtin.fail:
        msg: "Nothing was changed. {{ inventory_hostname }} is disabled: end its maintenance, then repeat the command."
      when: not __passwords_plan.was_enabled | default(true)

    - name: Require that all VMs can migrate live
      ansible.builtin.fail:
        msg: >-
          Nothing was changed. A running VM gets Ceph's new key only by a live migration, but
          {{ __passwords_plan.stays.items() | map('join', ' ') | join('; ') }}.
          Power off these VMs (onevm poweroff), then repeat the command.
      when: __passwords_plan.stays | default({}) | length > 0
