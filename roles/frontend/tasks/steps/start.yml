---
# Starts all stopped zone members in parallel.
# If one does not work with the new release, the next run rolls it back.
- name: Save the release of stopped front-ends
  nebula.ha.release_rollback:
    state: saved
  when: inventory_hostname in step.outdated

- name: Upgrade OpenNebula on stopped front-ends
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/steps/parts/upgrade.yml"
  when: inventory_hostname in step.outdated

- name: Restart MariaDB with its new settings
  nebula.ha.unit_started:
    name: mariadb
    state: restarted
  when: inventory_hostname in step.databases

- name: Start and enable oned
  nebula.ha.unit_started:
    name: opennebula
    wait: "{{ __one_oned_start_s }}"
    enabled: true

- name: Wait until the started servers form a healthy zone
  nebula.ha.zone_health:
    host: "{{ step.seed_address }}"
    wait: "{{ frontend_health_timeout_s }}"
    missing: "{{ step.missing }}"
  delegate_to: "{{ step.seed }}"
  run_once: true

- name: Delete the saved release of the started front-ends
  nebula.ha.release_rollback:
    state: absent
  when: inventory_hostname in step.outdated

# An interrupted run may have replaced these servers' databases. The leader would resume replication where their old logs ended, and may
# have purged those records.
- name: Reset replication to the started servers
  nebula.ha.zone_server:
    endpoint: "{{ item }}"
    host: "{{ step.seed_address }}"
    state: reset
    wait: "{{ frontend_health_timeout_s }}"
  loop: "{{ step.reset }}"
  delegate_to: "{{ step.seed }}"
  run_once: true
