---
# Called by the role upgrade, after apt's source and pins name the new series.
- name: List the versions of the installed packages and of the migrators
  ansible.builtin.command:
    argv: "{{ ['apt-cache', 'madison', 'opennebula-migration'] + ansible_facts['packages_outdated'] }}"
  environment:
    LC_ALL: C
  register: __repository_versions
  changed_when: false

- name: Select the packages that the new series has
  ansible.builtin.set_fact:
    __repository_successors: >-
      {{ __repository_versions.stdout_lines | select('search', '[|] +' ~ __repository_release.versions | regex_escape) | map('split')
      | map('first') | unique }}

- name: Require the packages that the cloud needs
  ansible.builtin.fail:
    msg: "OpenNebula {{ __repository_release.release }} lacks {{ __repository_lacking | join(', ') }}. Check one_source."
  vars:
    __repository_lacking: >-
      {{ ansible_facts['packages_outdated'] | intersect(__repository_initial_packages) | difference(__repository_successors) }}
  when: __repository_lacking | length > 0

# A new series has new dependencies, for which the distribution's package lists may be too old.
- name: Download the new series
  ansible.builtin.command:
    argv: >-
      {{ ['sh', '-c', 'apt-get "$@" || { apt-get update; apt-get "$@"; }', 'sh']
      + ['install', '--yes', '--download-only', '--no-install-recommends'] + __repository_successors }}
  environment:
    LC_ALL: C
  changed_when: true
  register: __repository_download
  until: "'Could not get lock' not in __repository_download.stderr | default('')"
  retries: 90
  delay: 10
