---
- name: Add the step to the results
  ansible.builtin.set_fact:
    __drill_results: "{{ __drill_results | combine({__drill_step: __drill_outcome | combine({'host': __drill_target})}) }}"
  run_once: true

- name: Write the report
  ansible.builtin.template:
    src: report.html.j2
    dest: "{{ __drill_page }}"
    mode: "0644"
  delegate_to: localhost
  become: false
  diff: false
  run_once: true
