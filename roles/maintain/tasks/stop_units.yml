---
- name: Stop the services behind the bad link
  nebula.ha.units_stopped:
    names: "{{ __maintain_stop.names }}"
    kill: "{{ __maintain_stop.kill | default(false) }}"
  register: __maintain_link_stop
  ignore_unreachable: true
  any_errors_fatal: false

# Ansible runs no rescue for an unreachable host.
- name: Require that the host was reached
  ansible.builtin.fail:
    msg: "{{ inventory_hostname }} is unreachable ({{ __maintain_link_stop.msg }})."
  when: __maintain_link_stop is unreachable
