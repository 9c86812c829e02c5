---
# Carries out the plan for a zone that has a record. This run's own failure takes the same path as an earlier run's interruption.
- name: Let the new zone elect a leader
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/elect.yml"
  when: __upgrade_plan.action == 'elect'

- name: Return to the old release
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/undo.yml"
  when: __upgrade_plan.action == 'undo'

- name: Commit to the new release
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/commit.yml"
  when: __upgrade_plan.action == 'finish'

- name: Report a failed upgrade
  ansible.builtin.fail:
    msg: >-
      {{ 'The upgrade was undone, and the zone runs OpenNebula ' ~ __upgrade_plan.source ~ ' with all its data.'
      if __upgrade_plan.action in ['undo', 'start'] else 'The new zone may have accepted writes, so the upgrade can only be finished.'
      if __upgrade_plan.action == 'finish' else 'The upgrade is unfinished. ' ~ __upgrade_plan.says | join(' ') }}
      The cause: {{ __upgrade_causes }} Fix that, then run nebula.ha.upgrade again.
  when: __upgrade_error is defined or __upgrade_plan.action == 'refuse'
  run_once: true
