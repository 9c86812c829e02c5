---
# apt fails if two files define the same source with different keys. Following OpenNebula's installation guide creates such a file.
- name: Remove duplicate definitions of the repository
  ansible.builtin.include_tasks:
    file: duplicates.yml
    apply:
      tags: [install, configure]
  when: repository_exclusive | bool or __repository_is_new_host
  tags: [install, configure]

- name: Configure the repository
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/source.yml"

- name: End the role if the source and the packages are current
  ansible.builtin.meta: end_role
  when: not (__repository_written is changed or __repository_needed or ansible_facts['onecfg_due'] | default(false))
  tags: [install, configure]

- name: Check that the source offers the cloud's release
  ansible.builtin.include_tasks:
    file: candidate.yml
    apply:
      tags: [install]
  when: __repository_written | default({}) is changed or __repository_needed
  tags: [install]

# Must run before any role edits the files that onecfg migrates.
- name: Finish the configuration migration of an interrupted update
  ansible.builtin.include_tasks:
    file: onecfg.yml
    apply:
      tags: [install, configure]
  when: ansible_facts['onecfg_due'] | default(false)
  tags: [install, configure]
