---
# hosts.yml accepts a clock skew if chrony is about to get its servers. Ceph and oned must not be set up with it.
- name: End the role if the clocks agreed
  ansible.builtin.meta: end_role
  when: ansible_check_mode or not __preflight_machines.clocks_differ

# Up to 120 polls, one second apart, until less than 0.5 s remains to be corrected.
- name: Wait until chrony has corrected the clock
  ansible.builtin.command: chronyc -n waitsync 120 0.5 0 1
  changed_when: false
  failed_when: false # the comparison decides

- name: Read the host's clock
  nebula.ha.preflight_facts:
    clock_only: true
  register: __preflight_clock

- name: Require that the clocks agree
  ansible.builtin.fail:
    msg: "{{ __preflight_skew | join('\n') }}"
  vars:
    __preflight_skew: >-
      {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, ['__preflight_clock', 'facts'])))
      | nebula.ha.clock_faults(preflight_clock_tolerance) }}
  when: __preflight_skew | length > 0
  run_once: true
