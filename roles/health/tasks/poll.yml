---
# Ansible's `until` repeats only one task, so this file includes itself. The interval limits the depth to about 20.
- name: Wait before the next check
  ansible.builtin.pause:
    seconds: "{{ health_settle_s | int // 20 + 1 }}"

- name: Read the state of the hosts again
  ansible.builtin.import_tasks: probe.yml

# The clock is read once, so that all hosts stop in the same round.
- name: Compare the time with the deadline
  ansible.builtin.set_fact:
    __health_in_time: "{{ now().timestamp() < __health_deadline | float }}"
  run_once: true

- name: Poll the cloud's health again
  ansible.builtin.include_tasks: poll.yml
  when: __health_retry and __health_result.may_settle and __health_in_time
