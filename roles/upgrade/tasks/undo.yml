---
- name: Record the return to the old release
  nebula.ha.upgrade_state:
    record: {phase: begun}
  when: __upgrade_record | length > 0

# No server is released until all that have changed are held.
- name: Stop the front-ends that the upgrade has stopped before
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/stop.yml"
  when: __upgrade_record.stopped | default(false)

# A front-end that fails here stays held, and must not keep the others from serving.
- name: Restore the front-ends that the upgrade has stopped
  when: __upgrade_record.stopped | default(false)
  any_errors_fatal: false
  block:
    - name: Restore the saved database
      nebula.ha.upgrade_database:
        state: restored
        database: "{{ __upgrade_database }}"

    - name: Restore the saved packages and configuration
      nebula.ha.release_rollback:
        state: restored
      register: __upgrade_restored
      until: __upgrade_restored.msg | default('') is not search('locked by')
      retries: 90
      delay: 10

    - name: Select the old release's patches
      ansible.builtin.set_fact:  # noqa: var-naming[no-role-prefix] - as preflight_machines does, for the filter of_series
        one_release: "{{ __upgrade_plan.source }}"
        cacheable: true

    - name: Patch the old release
      ansible.builtin.import_role: {name: nebula.ha.patches, rolespec_validate: false}

- name: Release the front-ends that have a record
  when: __upgrade_record | length > 0
  any_errors_fatal: false
  block:
    - name: Restore apt's source and the credential files
      nebula.ha.upgrade_state:
        restore_files: true
        record: {stopped: false}

    - name: Return the front-end to service
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/release.yml"

- name: Resume HA
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/resume_ha.yml"
  when: __upgrade_plan.resume_ha

- name: Delete the record of the undone upgrade
  nebula.ha.upgrade_state:
    state: absent

- name: Require that every front-end has returned
  ansible.builtin.fail:
    msg: >-
      The upgrade is undone except on {{ __upgrade_lost | join(', ') }}. Repair that front-end, then run nebula.ha.upgrade again.
      {{ 'The cause of the return: ' ~ __upgrade_causes if __upgrade_error is defined else '' }}
  when: __upgrade_lost | length > 0
  run_once: true

- name: Wait until the old zone is healthy
  nebula.ha.zone_health:
    host: "{{ __upgrade_address }}"
    port: "{{ __upgrade_port }}"
    wait: "{{ upgrade_wait_s }}"
  run_once: true
