---
- name: Require that no host has failed
  ansible.builtin.fail:
    msg: >-
      The upgrade is unfinished, because {{ __upgrade_debian_lost | join(', ') }} failed or was unreachable. Fix the error shown above, then
      run {{ __upgrade_debian_command }}
  vars:
    __upgrade_debian_lost: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) | union(__one_absent) }}"
  when: __upgrade_debian_lost | length > 0
  run_once: true

- name: Plan the reboots
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/plan.yml"

- name: Require all hosts
  ansible.builtin.fail:
    msg: "The upgrade is unfinished. {{ __upgrade_debian_plan.refusals | join(' ') }} Then run {{ __upgrade_debian_command }}"
  when: __upgrade_debian_plan.refusals | length > 0
  run_once: true

- name: Record that only the reboots are left
  nebula.ha.debian_upgrade:
    phase: configured
    step: "{{ __upgrade_debian_plan.step }}"
  when: __upgrade_debian_state.record.phase == 'installed'

- name: Select the hosts that have not rebooted
  ansible.builtin.add_host:
    name: "{{ item }}"
    groups: [nebula_debian_reboots]
  loop: "{{ __upgrade_debian_plan.reboots }}"
  changed_when: false # an in-memory group does not change the host
