---
- name: Read the node's virtualization type and CPU models
  nebula.ha.cpu_model_info:
    virt_type: "{{ kvm_node_emulation }}"
  register: __kvm_node_probe

# The settings are stored as a fact, because hostvars lacks the role's defaults.
- name: Collect the node's settings
  ansible.builtin.set_fact:
    __kvm_node_entry:
      identity: "{{ __kvm_node_identity }}"
      host:
        name: "{{ kvm_node_name | string }}"
        vm_mad: "{{ __kvm_node_probe.virt_type }}"
        cluster: "{{ kvm_node_cluster | default(none, true) }}"
        state: "{{ kvm_node_state }}"
        reserved_memory_mb: "{{ none if kvm_node_reserved_memory_mb == 'auto' else kvm_node_reserved_memory_mb }}"
        services: "{{ inventory_hostname | nebula.ha.node_services | combine({'extra': kvm_node_extra_reserved_memory_mb | int}) }}"
        cpu_ratio: "{{ kvm_node_cpu_ratio }}"
        wait: "{{ kvm_node_wait_s }}"
      cpu: >-
        {{ __kvm_node_probe.cpu
        | combine({'name': kvm_node_name, 'cluster': kvm_node_cluster | default(none, true), 'model': kvm_node_cpu_model | string}) }}

# One call for all nodes: by default, sshd drops connections beyond ten at once.
- name: Update the zone
  delegate_to: "{{ kvm_node_frontend }}"
  run_once: true
  # Otherwise an unreachable front-end would fail only the first node, and the others would continue without a result.
  any_errors_fatal: true
  vars:
    # Check mode renames nothing, so a node that awaits its name would seem to be new.
    __kvm_node_accepted: >-
      {{ __kvm_node_entries | rejectattr('host.name', 'in', __kvm_node_names.errors)
      | rejectattr('host.name', 'in', __kvm_node_names.renamed if ansible_check_mode else []) }}
  block:
    - name: Rename the hosts that are registered under another name
      nebula.ha.host_names:
        host: "{{ __kvm_node_frontend_address }}"
        port: "{{ kvm_node_port }}"
        nodes: "{{ __kvm_node_entries | map(attribute='identity') }}"
        reserved: "{{ __kvm_node_reserved_names }}"
        wait: "{{ [kvm_node_wait_s | int, 10] | max }}"
      register: __kvm_node_names

    # Before the registration, so that no VM starts without the model or on a node that lacks it.
    - name: Set the default CPU model of the clusters
      nebula.ha.cpu_model:
        host: "{{ __kvm_node_frontend_address }}"
        port: "{{ kvm_node_port }}"
        nodes: "{{ __kvm_node_accepted | map(attribute='cpu') }}"
        wait: "{{ [kvm_node_wait_s | int, 10] | max }}"
      register: __kvm_node_cpu_models

    - name: Register the nodes and wait until the zone monitors them
      nebula.ha.host:
        host: "{{ __kvm_node_frontend_address }}"
        port: "{{ kvm_node_port }}"
        hosts: "{{ __kvm_node_accepted | map(attribute='host') | rejectattr('name', 'in', __kvm_node_cpu_models.errors) }}"
      register: __kvm_node_registration

- name: Show the messages about CPU models
  ansible.builtin.debug:
    msg: "{{ __kvm_node_cpu_models.messages }}"
  run_once: true
  when: __kvm_node_cpu_models.messages | length > 0

- name: Check the node's registration
  ansible.builtin.fail:
    msg: "{{ __kvm_node_errors[__kvm_node_entry.host.name] }}"
  vars:
    __kvm_node_errors: "{{ __kvm_node_names.errors | combine(__kvm_node_cpu_models.errors, __kvm_node_registration.errors) }}"
  when: __kvm_node_entry.host.name in __kvm_node_errors

# monitord starts a new client when the reports stop.
- name: Stop the probes that run under the node's former name
  ansible.builtin.command:
    argv: [sh, -s, "{{ __kvm_node_names.ids[__kvm_node_entry.host.name] | string }}", "{{ __kvm_node_entry.host.name }}"]
    stdin: "{{ lookup('ansible.builtin.file', 'stop-former-probes') }}"
  register: __kvm_node_former_probes
  changed_when: __kvm_node_former_probes.stdout | length > 0
  when:
    - __kvm_node_entry.host.name in __kvm_node_names.ids
    - __kvm_node_entry.host.name in __kvm_node_names.renamed or 'one_adopt' | nebula.ha.setting
