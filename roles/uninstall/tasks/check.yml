---
- name: Look for VMs in libvirt and in the database
  nebula.ha.uninstall:
    stage: inspection
  register: __uninstall_found

- name: Refuse while VMs exist or a host is at risk
  ansible.builtin.fail:
    msg: "{{ ([__uninstall_outcome] + __uninstall_refusals) | join('\n') }}"
  vars:
    __uninstall_states: "{{ dict(__uninstall_hosts | zip(__uninstall_hosts | map('extract', hostvars, ['__uninstall_found', 'state']))) }}"
    __uninstall_refusals: "{{ (uninstall_erase | nebula.ha.uninstall_plan(__uninstall_states, uninstall_discard_vms | bool)).refusals }}"
  when: __uninstall_refusals | length > 0
  run_once: true
