---
- name: Install and start the VM log forwarder
  nebula.ha.service:
    files: "{{ __vm_logs_files }}"
    units: "{{ {'nebula-vm-logs.service': {'at_once': true, 'restart': __vm_logs_files.keys() | list}} if __vm_logs_sends else {} }}"
    stopped: [nebula-vm-logs.service]
  register: __vm_logs_service
  tags: [install, configure, service]

- name: Remove earlier versions of the VM log forwarder
  ansible.builtin.command: >-
    find {{ __vm_logs_folder }} -mindepth 1 -maxdepth 1 -type d
    ! -path {{ __vm_logs_code | first | dirname | dirname }} -print -exec rm -r {} +
  register: __vm_logs_removed
  changed_when: __vm_logs_removed.stdout | default('') | length > 0
  when:
    - not ansible_check_mode
    - __vm_logs_service is succeeded
  tags: [install, configure, service]
