---
# Check mode must not install the program, so it runs a temporary copy.
- name: Create a temporary directory
  ansible.builtin.tempfile:
    state: directory
    prefix: nebula-import-
  register: __import_vm_scratch
  changed_when: false
  check_mode: false

- name: Plan the import
  check_mode: false
  diff: false
  block:
    - name: Copy the import program to the temporary directory
      nebula.ha.service:
        files: "{{ __import_vm_files }}"
      changed_when: false

    - name: Read the source and the cloud
      ansible.builtin.command:
        argv: "{{ __import_vm_command + ['--dry-run'] }}"
        expand_argument_vars: false
      register: __import_vm_plan
      changed_when: __import_vm_plan.stdout is match('VM |The import ')
      failed_when: false

  always:
    - name: Remove the temporary directory
      ansible.builtin.file:
        path: "{{ __import_vm_scratch.path }}"
        state: absent
      changed_when: false

- name: Report why the import would fail
  ansible.builtin.fail:
    msg: "{{ __import_vm_plan.stderr_lines | last | default(__import_vm_plan.msg) }}"
  when: __import_vm_plan.rc != 0

- name: Show the plan
  ansible.builtin.debug:
    msg: "{{ __import_vm_plan.stdout_lines }}"
