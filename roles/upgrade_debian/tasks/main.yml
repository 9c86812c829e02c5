---
- name: Reject a partial run
  ansible.builtin.fail:
    msg: Nothing was changed, because an upgrade needs all hosts and all steps. Leave out --limit, --tags and --skip-tags.
  when: ansible_limit is defined or not __one_complete_run
  run_once: true
  tags: [always]

- name: Reject an invalid time limit
  ansible.builtin.fail:
    msg: "upgrade_debian_settle_s is {{ upgrade_debian_settle_s }}: write a whole number of seconds."
  when: upgrade_debian_settle_s | string is not match('[0-9]+$')
  run_once: true

- name: Reject a Python that the upgrade replaces
  ansible.builtin.fail:
    msg: "Nothing was changed. ansible_python_interpreter is {{ ansible_python_interpreter }}: set it to /usr/bin/python3."
  when: ansible_python_interpreter | default('') is match('/usr/bin/python3[.]')

# Ansible would discover a name with the old version, and keep it for the whole run.
- name: Use the system's current Python
  ansible.builtin.set_fact:  # noqa: var-naming[no-role-prefix] - Ansible's own variable
    ansible_python_interpreter: /usr/bin/python3
  when: ansible_python_interpreter | default('auto') is match('auto')

# No module runs while dpkg replaces Python, or if it was interrupted then.
- name: Wait for the installation of an earlier run
  ansible.builtin.raw: sh -c 'test ! -e {{ __upgrade_debian_script }} || exec sh {{ __upgrade_debian_script }} recover'
  register: __upgrade_debian_recovery
  changed_when: __upgrade_debian_recovery.stdout | default('') is search('^Installed', multiline=true)
  ignore_unreachable: true
  any_errors_fatal: false

- name: Plan the upgrade
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/plan.yml"

- name: Require hosts that can have the release
  ansible.builtin.fail:
    msg: "Nothing was changed. {{ __upgrade_debian_errors | join(' ') }}"
  vars:
    __upgrade_debian_errors: "{{ __upgrade_debian_plan.errors + __upgrade_debian_plan.refusals * (not __upgrade_debian_plan.is_resumed) }}"
  when: __upgrade_debian_errors | length > 0
  run_once: true

- name: Show the state of the upgrade
  ansible.builtin.debug:
    msg: >-
      {{ 'An earlier run has left the upgrade to Debian %s unfinished.' % upgrade_debian if __upgrade_debian_is_due
      else 'All hosts run Debian %s.' % upgrade_debian }}
  changed_when: ansible_check_mode and __upgrade_debian_is_due
  when: __upgrade_debian_plan.is_resumed or not __upgrade_debian_is_due
  run_once: true

- name: Note whether the run continues an earlier one
  ansible.builtin.set_fact:
    __upgrade_debian_resumes: "{{ __upgrade_debian_plan.is_resumed }}"
  run_once: true

- name: Select the checks of a new upgrade
  ansible.builtin.group_by:
    key: nebula_debian_starts
  changed_when: false # an in-memory group does not change the host
  when: __upgrade_debian_is_due and not __upgrade_debian_resumes

# Preflight would refuse a host that is between two releases.
- name: Prepare the rest of an interrupted run
  when: __upgrade_debian_resumes
  block:
    - name: Gather the facts
      ansible.builtin.include_role: {name: nebula.ha.preflight, tasks_from: facts.yml, rolespec_validate: false}

    - name: Record the cloud's release
      ansible.builtin.set_fact:  # noqa: var-naming[no-role-prefix] - as preflight_machines does, for the filter of_series
        one_release: "{{ __upgrade_debian_plan.opennebula }}"
        cacheable: true

    - name: Select the hosts that may be out of service
      ansible.builtin.add_host:
        name: "{{ item }}"
        groups: [nebula_debian_interrupted]
      loop: "{{ __upgrade_debian_plan.interrupted | list }}"
      changed_when: false # an in-memory group does not change the host
      when: not ansible_check_mode
