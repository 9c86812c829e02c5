---
# A leader copies its drivers to a node whenever it starts to monitor it. Until then the node's copy counts, so both are edited.
- name: Configure live migration and shutdown in kvmrc
  nebula.ha.kvmrc:
    paths: [/var/lib/one/remotes/etc/vmm/kvm/kvmrc, "{{ 'node_scripts' | nebula.ha.of_series }}/etc/vmm/kvm/kvmrc"]
    auto_converge: "{{ 'one_migration_auto_converge' | nebula.ha.setting }}"
    bandwidth_mb: "{{ 'one_migration_bandwidth_mb' | nebula.ha.setting }}"
  tags: [configure]

# `onehost sync` would also rewrite the host's template, and could drop a fencing record. VERSION goes last, because it tells the next run
# that the copy is incomplete. The retries are for a new leader's own copy, which deletes this one's temporary files.
# The running state probe keeps its database among the drivers.
- name: Copy the drivers of a new release to the node
  ansible.builtin.command:
    argv: >-
      {{ ['runuser', '--user=oneadmin', '--', 'rsync', '--recursive', '--copy-links', '--perms', '--checksum', '--delay-updates',
      '--delete-after', '--timeout=120', '--itemize-changes', '--exclude=*pycache*', '--exclude=/im/status_*.db*', item,
      '/var/lib/one/remotes/', kvm_node_name ~ ':' ~ 'node_scripts' | nebula.ha.of_series ~ '/'] }}
    chdir: /
  loop: [--exclude=/VERSION, --include=/VERSION]
  loop_control:
    break_when: __kvm_node_copy is failed
  delegate_to: "{{ kvm_node_frontend }}"
  throttle: 4
  register: __kvm_node_copy
  changed_when: __kvm_node_copy.stdout | length > 0
  until: __kvm_node_copy is not failed
  retries: 3
  when:
    - "'nodes' in group_names and ansible_facts['drivers_version'] | default('') | length > 0"
    - >-
      ansible_facts['packages_outdated'] | length > 0
      or not (ansible_facts['one_release'] ~ '.').startswith(ansible_facts['drivers_version'] ~ '.')
  tags: [configure]

# The role frontend has patched the nodes that are also front-ends.
- name: Patch the node's copy of the drivers
  ansible.builtin.include_role: {name: nebula.ha.patches, rolespec_validate: false}
  when: "'frontends' not in group_names"
  tags: [configure]
