---
- name: Install the node's packages
  ansible.builtin.include_tasks:
    file: install.yml
    apply:
      tags: [install]
  when: __kvm_node_packages_missing or ansible_facts['packages_outdated'] | default([]) | length > 0
  tags: [install]

- name: Configure libvirt and AppArmor for OpenNebula's VMs
  nebula.ha.libvirt_host:
    author: nebula.ha.kvm_node
    settings:
      /etc/libvirt/qemu.conf:
        block: "{{ __kvm_node_settings.items() | map('join', ' = ') | join('\n') }}"
        mode: "0600"
      # libvirt refuses to migrate between hosts with one UUID. Some boards share an SMBIOS UUID, and clones a machine ID.
      /etc/libvirt/libvirtd.conf:
        block: host_uuid = "{{ inventory_hostname | to_uuid }}"
        mode: "0644"
    # libvirt compiles these rules into a VM's profile when the VM starts, so no reload is needed.
    apparmor: "{{ {'apparmor_vm_rules' | nebula.ha.of_system: lookup('nebula.ha.template', 'apparmor.j2')} }}"
    # Otherwise a host that is powered off shuts its VMs down one by one, for up to five minutes each.
    guests_defaults: {/etc/default/libvirt-guests: PARALLEL_SHUTDOWN=200}
    hooks:
      /etc/libvirt/hooks/qemu.d/restore-uefi-variables: "{{ lookup('ansible.builtin.file', 'restore-uefi-variables', rstrip=false) }}"
    user: oneadmin
    # swtpm issues the certificates of virtual TPMs there.
    user_directories: >-
      {{ ['/var/lib/swtpm-localca'] if __kvm_node_settings.swtpm_user | default('') == __kvm_node_tpm.swtpm_user else [] }}
    fallback_links: "{{ __kvm_node_links }}"
    configure: "{{ 'configure' not in ansible_skip_tags }}"
    manage_units: "{{ 'service' not in ansible_skip_tags }}"
  tags: "{{ 'configure service' | nebula.ha.step_tags }}"

- name: Size the connection tracking table, and protect the VMs' ports and the monitoring client's files
  nebula.ha.service:
    files: >-
      {{ __kvm_node_files | combine(__kvm_node_networkd_files)
      | combine(__kvm_node_ifupdown_files if 'ifupdown' in ansible_facts['packages'] | default({}) else {}) }}
    units:
      nebula-conntrack:
        restart: [/usr/local/lib/nebula-ha/size-conntrack, /etc/systemd/system/nebula-conntrack.service]
  tags: "{{ 'configure service' | nebula.ha.step_tags }}"
