---
# Ansible's `until` repeats only one task, so this file includes itself. The interval limits the depth to about 20.
- name: Show what the run waits for
  ansible.builtin.debug:
    msg: >-
      {{ ['Waiting up to ' ~ health_settle_s ~ ' s in all for these problems to end:']
      + __health_result.problems | rejectattr('severity', 'eq', 'advice') | rejectattr('machine', 'in', __one_absent)
      | map(attribute='sentence') | map('indent', 2, true) | list }}
  run_once: true
  vars:
    nebula_progress: true

# The module pause would print two lines each time.
- name: Wait before the next check
  ansible.builtin.wait_for:
    timeout: "{{ health_settle_s | int // 20 + 1 }}"
  delegate_to: localhost
  become: false
  run_once: true
  vars:
    ansible_become: false

- name: Read the state of the hosts again
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/probe.yml"

# The clock is read once, so that all hosts stop in the same round.
- name: Compare the time with the deadline
  ansible.builtin.set_fact:
    __health_in_time: "{{ now().timestamp() < __health_deadline | float }}"
  run_once: true

- name: Poll the cloud's health again
  ansible.builtin.include_tasks: poll.yml
  when: __health_retry and __health_result.may_settle and __health_in_time
