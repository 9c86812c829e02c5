---
- name: Set the deadline for a healthy cloud
  ansible.builtin.set_fact:
    __upgrade_debian_deadline: "{{ now().timestamp() + upgrade_debian_settle_s | int }}"
  run_once: true

# One front-end probes all hosts at once, which a play of one host cannot. Busy hosts need longer than the default timeout.
- name: Wait for a healthy cloud
  ansible.builtin.command:
    cmd: /usr/local/bin/nebula-ha status --timeout 60 --json
  delegate_to: "{{ 'frontends' | nebula.ha.staying | first }}"
  run_once: true
  register: __upgrade_debian_status
  changed_when: false
  failed_when: false # the next task explains it
  until: __upgrade_debian_problems | length == 0 or now().timestamp() >= __upgrade_debian_deadline | float
  retries: "{{ upgrade_debian_settle_s | int // 10 + 1 }}"
  delay: 10

- name: Require a healthy cloud
  ansible.builtin.fail:
    msg: >-
      The upgrade has stopped, because the cloud is not healthy. {{ __upgrade_debian_problems | join(' ') }} See nebula.ha.health, then run
      {{ __upgrade_debian_command }}
  when: __upgrade_debian_problems | length > 0
  run_once: true
