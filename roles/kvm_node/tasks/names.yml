---
# Before the zone grows, because a host named localhost would become another host as soon as a new front-end leads.
- name: Give the nodes of an adopted cloud their inventory names
  when: __kvm_node_names_first
  tags: [service]
  block:
    - name: Collect the node's names and addresses
      ansible.builtin.set_fact:
        __kvm_node_entry:
          identity: "{{ __kvm_node_identity }}"

    # A front-end that has not joined yet has no oned, so each one is tried.
    - name: Rename the hosts that are registered under another name
      nebula.ha.host_names:
        host: "{{ item | nebula.ha.host_address(hostvars) }}"
        port: "{{ kvm_node_port }}"
        nodes: "{{ __kvm_node_entries | map(attribute='identity') }}"
        reserved: "{{ __kvm_node_reserved_names }}"
        optional: true
      delegate_to: "{{ item }}"
      loop: "{{ 'frontends' | nebula.ha.staying | reject('in', __one_absent) }}"
      run_once: true
      register: __kvm_node_adopted

    - name: Check that the nodes have their inventory names
      ansible.builtin.fail:
        msg: "{{ __kvm_node_errors | join(' ') }}"
      vars:
        __kvm_node_errors: >-
          {{ __kvm_node_adopted.results | map(attribute='errors') | combine | dict2items | map(attribute='value') }}
      run_once: true
      when: __kvm_node_errors | length > 0
