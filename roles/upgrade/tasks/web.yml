---
# For web hosts that are not front-ends. site.yml upgrades the nodes.
- name: Upgrade the web host
  when: ansible_facts['packages_outdated'] | default([]) | length > 0
  block:
    - name: Download the new release
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/download.yml"

    - name: Stop the web interface of 6.10
      nebula.ha.units_stopped:
        names: "{{ __upgrade_sunstone_units }}"

    - name: Install the new release
      ansible.builtin.include_role: {name: nebula.ha.repository, tasks_from: install_series.yml, rolespec_validate: false}
