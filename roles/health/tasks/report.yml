---
- name: Write the health report to a file
  ansible.builtin.copy:
    content: "{{ __health_result | nebula.ha.cloud_report(health_report) }}"
    dest: "{{ health_report | expanduser | realpath }}"
    mode: "0644"
  delegate_to: localhost
  become: false
  run_once: true
  diff: false
