---
- name: Commit the front-ends that have a record
  when: __upgrade_record | length > 0
  block:
    - name: Record that there is no way back
      nebula.ha.upgrade_state:
        record: {phase: open}

    # An oned that does not start must not keep HA paused.
    - name: Return the front-end to service
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/release.yml"
      any_errors_fatal: false

- name: Resume HA
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/resume_ha.yml"
  when: __upgrade_plan.resume_ha

- name: Select the plays that finish the upgrade
  ansible.builtin.group_by:
    key: nebula_upgrade_finishes
  changed_when: false # an in-memory group does not change the host
