---
- name: Finish an interrupted installation
  nebula.ha.package_repair:
  when: ansible_facts['packages_half_installed'] | default(false)

- name: Point apt at the new release
  ansible.builtin.include_role: {name: nebula.ha.repository, rolespec_validate: false}

- name: Download the new series' packages
  ansible.builtin.include_role: {name: nebula.ha.repository, tasks_from: download_series.yml, rolespec_validate: false}
