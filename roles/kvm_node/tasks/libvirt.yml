---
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
    hooks: "{{ __kvm_node_hooks }}"
    user: oneadmin
    # swtpm issues the certificates of virtual TPMs there.
    user_directories: >-
      {{ ['/var/lib/swtpm-localca'] if __kvm_node_settings.swtpm_user | default('') == __kvm_node_tpm.swtpm_user else [] }}
    fallback_links: "{{ __kvm_node_links }}"
    configure: "{{ 'configure' not in ansible_skip_tags }}"
    manage_units: "{{ 'service' not in ansible_skip_tags }}"
  tags: "{{ 'configure service' | nebula.ha.step_tags }}"
