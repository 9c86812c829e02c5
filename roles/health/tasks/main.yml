---
- name: Read the state of the hosts
  ansible.builtin.import_tasks: probe.yml
  tags: [health, always]

# Each further attempt runs only if the previous one found the cloud unhealthy.
- name: Read the state of the hosts again
  ansible.builtin.include_tasks:
    file: probe.yml
    apply:
      tags: [health, always]
      when: __health_retry
  loop: "{{ range(1, health_attempts | int) | list if __health_retry else [] }}"
  loop_control:
    loop_var: __health_attempt
  tags: [health, always]

- name: Wait for the cloud to settle
  ansible.builtin.include_tasks:
    file: settle.yml
    apply:
      tags: [health, always]
  when:
    - health_settle_s | int > 0
    - health_stage == 'check' and not ansible_check_mode
    - __health_retry and __health_result.may_settle
  tags: [health, always]

- name: Write the health report to a file
  ansible.builtin.import_tasks: report.yml
  when: health_report | length > 0
  tags: [health, always]

- name: Show the repair plan
  ansible.builtin.import_tasks: plan.yml
  when: health_stage == 'plan'
  tags: [health, always]

- name: Show the health report
  ansible.builtin.import_tasks: show.yml
  when: health_stage == 'check'
  tags: [health, always]

# Not tagged health: a run that skips the report must still fail.
- name: Report the declared resources that failed
  ansible.builtin.fail:
    msg: "{{ (['The run is complete except for these resources, which the next run retries:'] + health_failures) | join('\n') }}"
  when: health_failures | length > 0
  run_once: true
  tags: [always]
