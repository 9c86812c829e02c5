---
- name: Install and start the VM log forwarder
  nebula.ha.service:
    files: "{{ __vm_logs_files }}"
    units: "{{ {'nebula-vm-logs.service': {'at_once': true, 'restart': __vm_logs_files.keys() | list}} if __vm_logs_sends else {} }}"
    stopped: [nebula-vm-logs.service]
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
