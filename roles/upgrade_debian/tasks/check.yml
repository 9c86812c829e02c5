---
- name: Plan the upgrade
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/plan.yml"

- name: Require all hosts
  ansible.builtin.fail:
    msg: "The upgrade cannot proceed. {{ __upgrade_debian_plan.refusals | join(' ') }} Then run {{ __upgrade_debian_command }}"
  when: __upgrade_debian_plan.refusals | length > 0
  run_once: true

- name: Examine the host and the new release's packages
  ansible.builtin.include_role: {name: nebula.ha.repository, tasks_from: survey_debian.yml, rolespec_validate: false}
  vars:
    __repository_system_release: "{{ __upgrade_debian_plan.step.target }}"
  when: inventory_hostname in __upgrade_debian_plan.packages

# Later, each turn checks these for itself.
- name: Check the cloud before the first change
  when: not __upgrade_debian_resumes
  block:
    - name: Probe the hosts and the zone
      ansible.builtin.include_role: {name: nebula.ha.health, rolespec_validate: false}
      vars:
        health_stage: report
        health_attempts: 3

    - name: List the VMs that cannot migrate
      ansible.builtin.include_role: {name: nebula.ha.kvm_node, tasks_from: upgrade_check.yml, rolespec_validate: false}

- name: Evaluate the hosts
  ansible.builtin.set_fact:
    __upgrade_debian_found: >-
      {{ dict(ansible_play_hosts_all | zip(__upgrade_debian_hosts | map(attribute='__repository_debian_survey', default={})))
      | nebula.ha.debian_refusals(__upgrade_debian_plan.step, upgrade_debian_foreign_packages,
      __health_result if upgrade_debian_require_backup | bool and not __upgrade_debian_resumes else none) }}
  run_once: true

# With no packages left to install, one_ceph_repository may have brought a later release than the one known here.
- name: Check Ceph
  ansible.builtin.include_role: {name: nebula.ha.upgrade_ceph, tasks_from: check.yml, rolespec_validate: false}
  vars:
    upgrade_ceph_release: "{{ __upgrade_debian_found.ceph_release }}"
  when: __upgrade_debian_plan.packages | length > 0

- name: Require that nothing blocks the upgrade
  ansible.builtin.fail:
    msg: "{{ (['The upgrade cannot ' ~ ('proceed:' if __upgrade_debian_resumes else 'begin:')] + __upgrade_debian_all) | join('\n') }}"
  vars:
    __upgrade_debian_outdated: >-
      {{ __upgrade_debian_hosts | selectattr('ansible_facts.packages_outdated', 'defined') | selectattr('ansible_facts.packages_outdated')
      | map(attribute='inventory_hostname') | list }}
    __upgrade_debian_all: >-
      {{ __upgrade_debian_found.refusals + __upgrade_ceph_refusals | default([]) + __upgrade_vm_refusals | default([])
      + [__upgrade_debian_outdated | join(', ') ~ ': an update of OpenNebula is due, and one run changes either Debian or OpenNebula: '
      ~ 'first run nebula.ha.site, or set one_version to ' ~ __upgrade_debian_plan.opennebula ~ '.']
      * (__upgrade_debian_outdated | length > 0)
      + __health_result.problems | default([]) | rejectattr('severity', 'eq', 'advice')
      | rejectattr('code', 'in', health_tolerated | default([])) | map(attribute='sentence')
      | map('regex_replace', '$', ' See nebula.ha.health.') | list }}
  when: __upgrade_debian_all | length > 0
  run_once: true

- name: Show what the upgrade would do
  ansible.builtin.debug:
    msg: "Without --check, {{ __upgrade_debian_warning }}"
  changed_when: true
  when: ansible_check_mode and __upgrade_debian_plan.packages | length > 0
  run_once: true

- name: Begin the upgrade
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/begin.yml"
  when: not ansible_check_mode
