---
- name: Propose an inventory
  nebula.ha.init_inventory:
    state: proposed
    vm_range: "{{ init_vm_range }}"
  register: __init_proposal

- name: Show the proposal
  ansible.builtin.debug:
    msg: "{{ __init_proposal.report }}"
