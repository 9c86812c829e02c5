---
- name: Read the installed releases
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/check.yml"

- name: Require the new packages on all Ceph hosts
  ansible.builtin.fail:
    msg: >-
      No daemon of Ceph was restarted, because {{ __upgrade_ceph_behind | join(', ') }} must first have the packages of Ceph
      {{ __upgrade_ceph_target }}. Bring back or replace a host that is down, then run this again.
  vars:
    __upgrade_ceph_behind: >-
      {{ 'ceph_hosts' | nebula.ha.staying | difference(__upgrade_ceph_hosts | map('extract', hostvars)
      | selectattr('__upgrade_ceph_state.installed', 'eq', __upgrade_ceph_target) | map(attribute='inventory_hostname')) | sort }}
  when: __upgrade_ceph_behind | length > 0 and not ansible_check_mode
  run_once: true

- name: Require that Ceph can go to the installed release
  ansible.builtin.fail:
    msg: "No daemon of Ceph was restarted. {{ __upgrade_ceph_refusals | join(' ') }}"
  when: __upgrade_ceph_refusals | length > 0
  run_once: true

# One task for each host, because neither a loop nor a throttled task stops at the first failure.
- name: Upgrade Ceph's daemons in order
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/step.yml"
  loop: >-
    {{ ['mon', 'mgr', 'osd', 'standby', 'mds'] | product(__upgrade_ceph_turns) | list
    + ['finish'] | product(__upgrade_ceph_turns[:1]) | list }}
  loop_control:
    loop_var: __upgrade_ceph_step
  vars:
    __upgrade_ceph_turns: >-
      {{ __upgrade_ceph_connected | map(attribute='inventory_hostname') | list if ansible_check_mode else __upgrade_ceph_hosts }}
