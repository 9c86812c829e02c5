---
- name: Require the HA manager
  ansible.builtin.fail:
    msg: >-
      Nothing was shut down: vm_failover_mode is ignore, so nothing would start the VMs again. Set it to report or act and run
      nebula.ha.site, or power off the VMs and hosts yourself.
  when: __shutdown_ignored and __shutdown_has_nodes
  run_once: true

- name: Reject an invalid time limit
  ansible.builtin.fail:
    msg: "{{ item }} is {{ lookup('ansible.builtin.vars', item) }}: write a whole number of seconds."
  when: lookup('ansible.builtin.vars', item) | string is not match('[0-9]+$')
  loop: [shutdown_timeout_s, shutdown_host_timeout_s]
  run_once: true

# --limit would spare hosts, but not their VMs.
- name: Require a front-end in the run
  ansible.builtin.fail:
    msg: >-
      Nothing was shut down: --limit excludes all front-ends. This playbook stops the whole cloud; for single hosts, use nebula.ha.maintain.
  when: ansible_play_hosts_all | intersect(groups['frontends']) | length == 0
  run_once: true

- name: Ask for confirmation
  ansible.builtin.pause:
    prompt: "All VMs of the cloud and these hosts will be powered off: {{ ansible_play_hosts | join(', ') }}. Type yes to continue"
  register: __shutdown_answer
  when: not shutdown_confirm | bool and not ansible_check_mode
  run_once: true

- name: Cancel an unconfirmed shutdown
  ansible.builtin.fail:
    msg: Nothing was shut down, because 'yes' was not entered. For unattended runs, pass -e shutdown_confirm=true
  when:
    - __shutdown_answer is not skipped
    - __shutdown_answer.user_input | default('') | trim != 'yes'
  run_once: true

- name: Find the reachable hosts
  ansible.builtin.ping:
  register: __shutdown_ping
  ignore_unreachable: true
  when: __shutdown_stage | length > 0

- name: Silence the cloud's alerts
  nebula.ha.alert_silence:
    servers: "{{ __shutdown_frontends | map('nebula.ha.host_address', hostvars) | list }}"
    duration: "{{ shutdown_timeout_s | int + 2 * shutdown_host_timeout_s | int + 600 }}"
  delegate_to: "{{ __shutdown_frontends | first | default('localhost') }}"
  when: "'one_monitoring' | nebula.ha.setting and __shutdown_frontends | length > 0"
  run_once: true

# The next front-end continues if one is lost. VMs that remain are stopped by their node's shutdown.
- name: Power off the VMs
  ansible.builtin.command:
    argv: "{{ [__shutdown_command, 'shutdown', '--timeout=' ~ shutdown_timeout_s] + (['--dry-run'] if ansible_check_mode else []) }}"
  loop: "{{ __shutdown_frontends if __shutdown_has_nodes else [] }}"
  loop_control:
    break_when: __shutdown_vms.rc is defined
  delegate_to: "{{ item }}"
  register: __shutdown_vms
  check_mode: false
  changed_when: true
  failed_when: __shutdown_vms.rc | default(0) not in [0, __shutdown_incomplete]
  ignore_unreachable: true
  run_once: true

- name: Show the result for the VMs and the skipped hosts
  ansible.builtin.debug:
    msg: >-
      {{ (__shutdown_done.stdout_lines + __shutdown_done.stderr_lines if __shutdown_done
      else ['No front-end has powered off the VMs: each node stops its own.'] if __shutdown_has_nodes else [])
      + (['Skipped: ' ~ __shutdown_skipped | join(', ')] if __shutdown_skipped else []) }}
  vars:
    __shutdown_done: "{{ __shutdown_vms.results | default([]) | selectattr('rc', 'defined') | first | default({}) }}"
    __shutdown_skipped: "{{ ansible_play_hosts | reject('in', __shutdown_reachable) | list }}"
  run_once: true

- name: Power off the hosts in stages
  ansible.builtin.include_tasks: stage.yml
  loop: [nodes, other hosts, front-ends, Ceph hosts]
  loop_control:
    loop_var: __shutdown_current
