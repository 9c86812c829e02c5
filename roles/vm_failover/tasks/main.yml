---
- name: Install and start the VM failover services
  nebula.ha.service:
    packages: "{{ vm_failover_packages if __vm_failover_is_frontend and __vm_failover_bmcs.values() | select | list else [] }}"
    files: "{{ __vm_failover_code | combine(__vm_failover_files) if __vm_failover_started else {} }}"
    secret_files: "{{ {__vm_failover_config: __vm_failover_config_file} if __vm_failover_started else {} }}"
    obsolete:
      - "{{ __vm_failover_directory }}/vm_failover"
      - "{{ __vm_failover_directory }}/zone"
    units: "{{ __vm_failover_units }}"
    stopped: "{{ [__vm_failover_unit, __vm_failover_guard, __vm_failover_agent] }}"
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
