---
# Called by the remove role on all front-ends, including those being removed.
- name: Check that the remaining front-ends are reachable
  ansible.builtin.fail:
    msg: >-
      {{ __frontend_dropped | join(', ') }} cannot be reached. A server can only be removed while all others are reachable. Start the host
      or restore SSH access to it, then run the playbook again. The zone was not changed.
  when: __frontend_dropped | length > 0
  run_once: true

- name: Remove leaving front-ends from the zone
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/zone.yml"
  vars:
    __frontend_only: [move, relist, forget]
