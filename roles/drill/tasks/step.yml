---
# The report shows this error if the run stops before the cloud is healthy again.
- name: Select the target host of the fault
  ansible.builtin.set_fact:
    __drill_target: "{{ __drill_targets[__drill_step] }}"
    __drill_outcome: {error: The drill ended during this step. See the playbook's output.}
  run_once: true

- name: Record the start of the step
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/record.yml"

- name: Inject the fault, and undo it
  ansible.builtin.include_tasks:
    file: "{{ 'stop' if __drill_step in __drill_units else 'test_vm' if __drill_step in __drill_vm_commands else __drill_step }}.yml"

- name: Record the measurement
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/record.yml"

- name: Check that the cloud has passed the step
  ansible.builtin.fail:
    msg: >-
      The drill failed at '{{ __drill_titles[__drill_step] }}': {{ __drill_outcome.error }} Run nebula.ha.health. See {{ __drill_page }}
  when: __drill_outcome.error | length > 0
  run_once: true

- name: Wait until the cloud is healthy again
  ansible.builtin.include_role:
    name: nebula.ha.health
    rolespec_validate: false
  vars:
    health_attempts: "{{ drill_health_attempts if __drill_step != 'alert' else 3 }}"
    __health_quiet: true

- name: Mark the step as passed
  ansible.builtin.set_fact:
    __drill_outcome: "{{ __drill_outcome | combine({'passed': true}) }}"
  run_once: true

- name: Record the result
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/record.yml"
