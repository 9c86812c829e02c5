---
# An interrupted upgrade of Ceph can cause any problem, and only its end resolves that.
- name: Check that the cloud is ready for Ceph's upgrade
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/gate.yml"
  when: __upgrade_debian_plan.packages | length > 0

# To the release of the installed packages.
- name: Upgrade Ceph's daemons in order
  ansible.builtin.include_role: {name: nebula.ha.upgrade_ceph, tasks_from: daemons.yml, rolespec_validate: false}
