---
- name: Check which front-ends are reachable
  ansible.builtin.ping:
  ignore_unreachable: true
  register: __recover_ping

- name: Add unreachable front-ends to the group recover_missing
  ansible.builtin.group_by:
    key: recover_missing
  changed_when: false # an in-memory group does not change the host
  when: __recover_ping.unreachable | default(false)

- name: Skip unreachable front-ends
  ansible.builtin.meta: end_host
  when: __recover_ping.unreachable | default(false)

- name: Repair the zone on the reachable front-ends
  ansible.builtin.include_role:
    name: nebula.ha.frontend
    tasks_from: recover.yml
  vars:
    frontend_survivor: "{{ recover_survivor }}"
    frontend_missing: "{{ groups['recover_missing'] | default([]) }}"

# site.yml can leave out servers of a zone that has its quorum, but not those that a recovery has deleted from it.
- name: Let nebula.ha.site run without the unreachable front-ends
  ansible.builtin.group_by:
    key: recover_quorate
  changed_when: false # an in-memory group does not change the host
  when:
    - "'recover_missing' in groups"
    - not __frontend_plan.lost
    - groups['recover_missing'] is subset(__frontend_plan.gone | map(attribute='name'))

# site.yml cannot change the zone without the failed front-end, and its output would hide the error.
- name: Check that no front-end has failed
  ansible.builtin.fail:
    msg: "The repair has failed on {{ __recover_failed | join(', ') }}, so nebula.ha.site was not run."
  vars:
    __recover_failed: "{{ ansible_play_hosts_all | reject('in', ansible_play_hosts + groups['recover_missing'] | default([])) }}"
    nebula_explained: true
  when: __recover_failed | length > 0
  run_once: true
  any_errors_fatal: true
