---
- name: Install the import program
  nebula.ha.service:
    files: "{{ __import_vm_files }}"

- name: Import the VM
  nebula.ha.restore_job:
    kind: import
    argv: "{{ __import_vm_command }}"
    report_s: 30
  register: __import_vm_job
  changed_when: __import_vm_job.stdout | default('') is match('VM ')

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ __import_vm_job.stdout_lines }}"
