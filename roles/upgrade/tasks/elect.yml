---
# The last test of the new zone. Until a leader has applied a record, the old release can return without a loss.
- name: Let oned start and reach the other servers
  nebula.ha.upgrade_state:
    oned: free

- name: Start oned for the election
  nebula.ha.unit_started:
    name: opennebula
    wait: "{{ upgrade_wait_s }}"
  failed_when: false # the others may form a quorum, and commit.yml repeats it

- name: Wait for the election
  nebula.ha.zone_health:
    host: "{{ __upgrade_address }}"
    port: "{{ __upgrade_port }}"
    wait: "{{ upgrade_wait_s }}"
    until: leader
  register: __upgrade_election
  failed_when: false # the next tasks act on it
  run_once: true

# A new leader refuses writes for a moment.
- name: Check that the zone commits a write
  nebula.ha.upgrade_trial:
    host: "{{ __upgrade_address }}"
    port: "{{ __upgrade_port }}"
    write: true
  register: __upgrade_write
  # Running out of retries would fail the task.
  until: __upgrade_write.msg is undefined or __upgrade_write.attempts >= __upgrade_write_attempts | int
  retries: "{{ __upgrade_write_attempts }}"
  delay: 2
  failed_when: false # the next tasks act on it
  when: __upgrade_election.msg is undefined
  run_once: true

# A skipped import would replace the registered state.
- name: Give up a zone that cannot write and has not written
  when: __upgrade_election.msg is defined or __upgrade_write.msg is defined
  block:
    - name: Check whether the new zone has written
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/read.yml"

    - name: Note the cause of the failure
      ansible.builtin.set_fact:
        __upgrade_error: "{{ __upgrade_election.msg | default(__upgrade_write.msg) }}"
        __upgrade_stops: "{{ __upgrade_plan.reversible }}"

    - name: Stop the new zone
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/stop.yml"
      when: __upgrade_stops

    - name: Check again, now that it cannot write
      ansible.builtin.include_tasks: "{{ role_path }}/tasks/read.yml"

- name: Decide whether to finish or to go back
  ansible.builtin.set_fact:
    __upgrade_plan: >-
      {{ __upgrade_plan | combine({'action': 'undo' if __upgrade_stops | default(false) and __upgrade_plan.reversible else 'finish'}) }}
  when: __upgrade_plan.action != 'refuse'
