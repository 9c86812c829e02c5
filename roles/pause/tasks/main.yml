---
- name: Reject an invalid pause_ha
  ansible.builtin.fail:
    msg: "pause_ha is {{ pause_ha }}: write true to pause HA, or false to resume it."
  when: pause_ha | string | lower not in ['true', 'yes', 'on', '1', 'false', 'no', 'off', '0']
  run_once: true

- name: Require the HA manager
  ansible.builtin.fail:
    msg: >-
      There is no HA to pause or resume, because {{ 'vm_failover_mode is ignore' if __pause_ignored else 'the cloud has no nodes' }}.
  when: __pause_ignored or 'nodes' | nebula.ha.staying | length == 0
  run_once: true

- name: Find the reachable front-ends
  ansible.builtin.ping:
  register: __pause_ping
  ignore_unreachable: true

- name: Require a front-end
  ansible.builtin.fail:
    msg: No front-end is reachable. Run `nebula-vm-failover {{ 'pause' if pause_ha | bool else 'resume' }}` on the console of one.
  when: __pause_reachable | length == 0
  run_once: true

- name: Pause or resume HA
  ansible.builtin.command:
    argv: "{{ [__pause_command, 'pause' if pause_ha | bool else 'resume'] + (['--dry-run'] if ansible_check_mode else []) }}"
  register: __pause_result
  check_mode: false
  changed_when: "'HA is already' not in __pause_result.stdout"
  when: inventory_hostname == __pause_reachable | first

- name: Show the state of HA
  ansible.builtin.debug:
    msg: "{{ __pause_result.stdout_lines + __pause_result.stderr_lines }}"
  when: __pause_result is not skipped
