---
- name: Check Ceph again
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/check.yml"

- name: Require that Ceph can be upgraded
  ansible.builtin.fail:
    msg: "The upgrade cannot proceed. {{ __upgrade_ceph_refusals | join(' ') }}"
  when: __upgrade_ceph_refusals | length > 0
  run_once: true

- name: Prepare an upgrade that is not finished
  when: __upgrade_ceph_hosts | length > 0 and __upgrade_ceph_required < __upgrade_ceph_target
  block:
    # The managers need the new system's workarounds at once: they restart by themselves when a new monitor leads.
    - name: Hold back daemons that would start on the new release
      ansible.builtin.include_role: {name: nebula.ha.ceph_cluster, tasks_from: units.yml, rolespec_validate: false}
      vars:
        __ceph_cluster_system_changes: "{{ upgrade_debian | default('', true) | string | length > 0 }}"

    - name: Keep Ceph from rebuilding the data of OSDs that are held back
      nebula.ha.ceph_upgrade:
        name: "{{ inventory_hostname }}"
        release: "{{ __upgrade_ceph_target }}"
        step: begin
      when: inventory_hostname == __upgrade_ceph_admin
