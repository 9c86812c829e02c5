---
__vm_logs_program: /usr/local/lib/nebula-ha/vm_logs
__vm_logs_directory: /usr/local/lib/nebula-ha/vm-logs
__vm_logs_code: "{{ lookup('nebula.ha.program', 'vm_logs', directory=__vm_logs_directory, launchers={__vm_logs_program: 'forwarder'}) }}"
__vm_logs_wanted: "{{ vm_logs_web_servers if 'vm_logs' | nebula.ha.works_around else [] }}"
__vm_logs_sends: "{{ inventory_hostname in 'frontends' | nebula.ha.staying and __vm_logs_wanted | length > 0 }}"

# Web hosts need only the program, which the front-ends call over SSH.
__vm_logs_files: >-
  {{ __vm_logs_code
  | combine({'/etc/systemd/system/nebula-vm-logs.service': lookup('nebula.ha.template', 'nebula-vm-logs.service.j2')}
  if __vm_logs_sends else {}) }}
