---
- name: Read the release in the Ceph repository
  ansible.builtin.include_role: {name: nebula.ha.ceph_cluster, tasks_from: offer.yml, rolespec_validate: false, public: true}
  when: ('one_ceph_repository' | nebula.ha.setting) | length > 0

# Without a repository, this finishes an upgrade whose packages have come from elsewhere.
- name: Read the installed releases
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/check.yml"

- name: Select the new release
  ansible.builtin.set_fact:
    upgrade_ceph_release: "{{ __ceph_cluster_offered if 'one_ceph_repository' | nebula.ha.setting else __upgrade_ceph_installed }}"
  run_once: true

- name: Check the step to the new release
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/check.yml"

- name: Require that Ceph can be upgraded
  ansible.builtin.fail:
    msg: "Nothing was changed. {{ __upgrade_ceph_errors | join(' ') }}"
  vars:
    __upgrade_ceph_errors: >-
      {{ __upgrade_ceph_refusals
      + ['upgrade_ceph is true, but the group ceph_hosts is empty: upgrade an existing Ceph with its own tools.'] * (not __one_own_ceph)
      + ['An upgrade needs all hosts and all steps: leave out --limit, --tags and --skip-tags.']
      * (ansible_limit is defined or not __one_complete_run)
      + __one_absent | map('regex_replace', '$', ' is down: bring it back, or replace it.') | list }}
  when: __upgrade_ceph_errors | length > 0
  run_once: true

- name: Show Ceph's release
  ansible.builtin.debug:
    msg: >-
      {{ 'Ceph goes from release %d to %d.' % (__upgrade_ceph_required, __upgrade_ceph_target)
      if __upgrade_ceph_required < __upgrade_ceph_target
      else 'Ceph has release %d already. For a later one, set one_ceph_repository.' % __upgrade_ceph_target }}
  changed_when: ansible_check_mode and __upgrade_ceph_required < __upgrade_ceph_target
  run_once: true
