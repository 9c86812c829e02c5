---
- name: Delete the test VM, and return the node to service
  ansible.builtin.command:
    argv: "{{ __drill_command + ['clean'] }}"
  changed_when: true

- name: Cancel the cleanup timer
  nebula.ha.service:
    stopped: ["{{ __drill_cleanup }}.timer", "{{ __drill_cleanup }}.service"]
