---
- name: Set the deadline for the cloud to settle
  ansible.builtin.set_fact:
    __health_deadline: "{{ now().timestamp() + health_settle_s | int }}"
  run_once: true

- name: Poll the cloud's health
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/poll.yml"
