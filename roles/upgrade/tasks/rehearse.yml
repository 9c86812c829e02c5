---
# The zone keeps serving. If the rehearsal fails, only this follower is rolled back.
- name: Wait for long operations while the zone has all its servers
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/idle.yml"

- name: Wait until the zone is healthy before the rehearsal
  nebula.ha.zone_health:
    wait: "{{ upgrade_wait_s }}"
  register: __upgrade_zone
  run_once: true

- name: Select the follower for the rehearsal
  ansible.builtin.set_fact:
    __upgrade_follower: "{{ ansible_play_hosts | reject('equalto', __upgrade_zone.leader.name) | last }}"
  run_once: true

- name: Upgrade the follower and migrate a copy of its database
  when: inventory_hostname == __upgrade_follower
  block:
    - name: Stop the follower
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/stop.yml"

    - name: Install the new release on the follower
      ansible.builtin.include_role: {name: nebula.ha.repository, tasks_from: install_series.yml, rolespec_validate: false}

    - name: Migrate and check a copy of the database
      nebula.ha.upgrade_database:
        state: rehearsed
      register: __upgrade_rehearsal

    - name: Show what onedb will repair
      ansible.builtin.debug:
        msg: "{{ __upgrade_rehearsal.findings }}"
      when: __upgrade_rehearsal.findings | length > 0
