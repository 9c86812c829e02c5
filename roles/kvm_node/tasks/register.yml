---
- name: Read the node's virtualization type and CPU models
  nebula.ha.cpu_model_info:
    virt_type: "{{ kvm_node_emulation }}"
  register: __kvm_node_probe

# The settings are stored as a fact, because hostvars lacks the role's defaults.
- name: Collect the node's settings
  ansible.builtin.set_fact:
    __kvm_node_entry:
      host:
        name: "{{ kvm_node_name | string }}"
        vm_mad: "{{ __kvm_node_probe.virt_type }}"
        cluster: "{{ kvm_node_cluster | default(none, true) }}"
        state: "{{ kvm_node_state }}"
        reserved_memory_mb: "{{ kvm_node_reserved_memory_mb | default(none, true) }}"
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
    __kvm_node_entries: "{{ ansible_play_batch | map('extract', hostvars, '__kvm_node_entry') | select('defined') | list }}"
  block:
    # First, so that no VM starts without the model or on a node that lacks it.
    - name: Set the default CPU model of the clusters
      nebula.ha.cpu_model:
        host: "{{ __kvm_node_frontend_address }}"
        port: "{{ kvm_node_port }}"
        nodes: "{{ __kvm_node_entries | map(attribute='cpu') }}"
        wait: "{{ [kvm_node_wait_s | int, 10] | max }}"
      register: __kvm_node_cpu_models

    - name: Register the nodes and wait until the zone monitors them
      nebula.ha.host:
        host: "{{ __kvm_node_frontend_address }}"
        port: "{{ kvm_node_port }}"
        hosts: "{{ __kvm_node_entries | map(attribute='host') | rejectattr('name', 'in', __kvm_node_cpu_models.errors) }}"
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
    __kvm_node_errors: "{{ __kvm_node_cpu_models.errors | combine(__kvm_node_registration.errors) }}"
  when: __kvm_node_entry.host.name in __kvm_node_errors
