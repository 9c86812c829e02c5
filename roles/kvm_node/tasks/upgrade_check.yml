---
- name: Look for the hook that converts UEFI variables
  ansible.builtin.stat:
    path: "{{ __kvm_node_store_hook }}"
    get_checksum: false
    get_mime: false
  register: __kvm_node_hook
  when: "'nodes' in group_names"

- name: Collect the node's name
  ansible.builtin.set_fact:
    __kvm_node_upgraded:
      name: "{{ kvm_node_name | string }}"
      ready: "{{ __kvm_node_hook.stat.exists }}"
  when: "'nodes' in group_names"

- name: List the VMs that prevent the upgrade
  vars:
    __kvm_node_all: "{{ ansible_play_batch | map('extract', hostvars) | map(attribute='__kvm_node_upgraded', default={}) | select }}"
  run_once: true
  block:
    # An interrupted run may have left one oned stopped.
    - name: Plan the evacuation of each node
      nebula.ha.node_upgrade_info:
        host: "{{ item | nebula.ha.host_address(hostvars) }}"
        port: "{{ kvm_node_port }}"
        nodes: "{{ __kvm_node_all | map(attribute='name') }}"
        dropped_machines: "{{ __upgrade_debian_plan.step.dropped_machines }}"
      delegate_to: "{{ item }}"
      loop: "{{ groups['frontends'] | select('in', ansible_play_batch) }}"
      loop_control:
        break_when: __kvm_node_obstacles.refusals is defined
      register: __kvm_node_obstacles
      failed_when: false

    - name: Collect the refusals
      ansible.builtin.set_fact:
        __upgrade_vm_refusals: >-
          {{ (__kvm_node_last.refusals if 'refusals' in __kvm_node_last
          else ['No front-end lists the VMs. Run nebula.ha.health. ' ~ __kvm_node_last.msg | default('')])
          + ['The VMs on ' ~ __kvm_node_unready | join(', ') ~ ' are not prepared for a newer QEMU. Run nebula.ha.site first.']
          * (__kvm_node_unready | length > 0) }}
      vars:
        __kvm_node_last: "{{ __kvm_node_obstacles.results | last }}"
        __kvm_node_unready: "{{ __kvm_node_all | rejectattr('ready') | map(attribute='name') }}"
