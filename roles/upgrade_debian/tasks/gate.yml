---
# One front-end probes all hosts at once, which a play of one host cannot.
- name: Wait for a healthy cloud
  ansible.builtin.command:
    cmd: /usr/local/bin/nebula-ha status --fresh --json
  delegate_to: "{{ 'frontends' | nebula.ha.staying | first }}"
  run_once: true
  register: __upgrade_debian_status
  changed_when: false
  failed_when: false # the next task explains it
  until: __upgrade_debian_problems | length == 0 or __upgrade_debian_status.attempts * 10 > upgrade_debian_settle_s | int
  retries: "{{ upgrade_debian_settle_s | int // 10 + 1 }}"
  delay: 10

- name: Require a healthy cloud
  ansible.builtin.fail:
    msg: >-
      The upgrade has stopped, because the cloud is not healthy. {{ __upgrade_debian_problems | join(' ') }} See nebula.ha.health, then run
      {{ __upgrade_debian_command }}
  when: __upgrade_debian_problems | length > 0
  run_once: true
