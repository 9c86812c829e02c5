---
- name: Reject invalid options
  ansible.builtin.fail:
    msg: "No fault was injected: {{ __drill_errors | join('; ') }}."
  when: __drill_errors | length > 0
  run_once: true

# As at the end of site.yml, a probe that times out once on a busy host does not fail the run.
- name: Require a healthy cloud
  ansible.builtin.include_role:
    name: nebula.ha.health
    rolespec_validate: false
  vars:
    health_attempts: 3

- name: Require active HA
  ansible.builtin.fail:
    msg: "No fault was injected, because HA is paused."
  when: "'ha_paused' in __health_result.codes"
  run_once: true

- name: Require that no rotation of Ceph's keys is unfinished
  ansible.builtin.fail:
    msg: >-
      No fault was injected. VMs that still have Ceph's old key would lose their disks when a monitor is cut off. First finish
      the rotation: nebula.ha.passwords -e passwords_all=true
  when: "'ceph_rotation_running' in __health_result.codes or __one_rotation_began | length > 0"
  run_once: true

- name: Show the steps
  ansible.builtin.debug:
    msg: "{{ __drill_planned | map('extract', __drill_titles) | list }}"
  changed_when: ansible_check_mode
  run_once: true

- name: Run the drill
  ansible.builtin.include_tasks: drill.yml
  when: not ansible_check_mode
