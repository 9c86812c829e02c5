---
- name: Record the beginning of the upgrade
  nebula.ha.upgrade_state:
    record: {phase: begun, source: "{{ __upgrade_plan.source }}", target: "{{ __upgrade_plan.target }}"}

- name: Install the condition that can hold oned
  nebula.ha.service:
    files: "{{ {__upgrade_hold: lookup('ansible.builtin.file', 'nebula-upgrade.conf', rstrip=false)} }}"

- name: Reload systemd's configuration
  ansible.builtin.systemd_service:
    daemon_reload: true

# The launchers of the patches and of oned's guards need it.
- name: Install the programs' code
  ansible.builtin.include_role: {name: nebula.ha.runtime, rolespec_validate: false}

- name: Save the installed release
  nebula.ha.release_rollback:
    state: saved

- name: Download the new release
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/download.yml"
