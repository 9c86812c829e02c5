---
- name: Filter the VMs' traffic
  ansible.builtin.include_tasks: filter.yml
  when: __vm_filter_on is true
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: Stop filtering the VMs' traffic
  nebula.ha.service:
    stopped: "{{ __vm_filter_units | list }}"
  when: __vm_filter_on is false
  tags: [service]

# This applies new settings and repairs rules that were flushed or edited. It also deletes those that hooks loaded while the unit was down.
- name: Update the VMs' rules
  ansible.builtin.command:
    cmd: "{{ __vm_filter_program }} load"
    removes: "{{ __vm_filter_program }}"
  register: __vm_filter_loaded
  changed_when: __vm_filter_loaded.stdout == 'changed'
  when: __vm_filter_on is boolean and __vm_filter_is_node and not ansible_check_mode and 'configure' not in ansible_skip_tags
  tags: [service]
