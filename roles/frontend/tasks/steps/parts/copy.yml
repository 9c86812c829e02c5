---
# Shared by the join, rejoin and refresh steps: stops oned and copies the zone's credentials and database to the front-end.
- name: Wait until the zone has a quorum without the joining front-end
  nebula.ha.zone_health:
    host: "{{ step.seed_address }}"
    wait: "{{ frontend_health_timeout_s }}"
    missing: "{{ step.missing + [step.endpoint] }}"
    stopping: "{{ step.endpoint }}"
  delegate_to: "{{ step.seed }}"
  when: not step.awaited

# Disable the unit too. After an interrupted run and a reboot, an oned without its ID would run in solo mode on a copy of the zone.
- name: Stop and disable oned on the joining front-end
  ansible.builtin.systemd_service:
    name: opennebula
    state: stopped
    enabled: false

- name: Wait until the other front-ends have a leader
  nebula.ha.zone_health:
    host: "{{ step.seed_address }}"
    wait: "{{ frontend_health_timeout_s }}"
    until: leader
  delegate_to: "{{ step.seed }}"
  when: not step.awaited

# Upgrade before joining. In a zone of two, the quorum needs both servers, so no write could commit while apt runs.
- name: Upgrade OpenNebula on the joining front-end
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/steps/parts/upgrade.yml"
  when: step.outdated

- name: Restart MariaDB with its new settings
  nebula.ha.unit_started:
    name: mariadb
    state: restarted
  when: step.database

- name: Read the zone's credentials
  nebula.ha.zone_credentials:
  delegate_to: "{{ step.credentials_from }}"
  register: __frontend_credentials
  no_log: true

- name: Copy the zone's credentials to the joining front-end
  nebula.ha.zone_credentials:
    files: "{{ __frontend_credentials.files }}"
  no_log: true

- name: Save a dump of the database that is replaced
  ansible.builtin.include_role:
    name: nebula.ha.database
    tasks_from: keep.yml
  when: step.dump

- name: Copy the zone's database to the joining front-end
  nebula.ha.database_clone:
    source: "{{ step.seed_address }}"
    database: "{{ frontend_db_name }}"
    timeout: "{{ frontend_db_copy_timeout_s }}"
    force: "{{ step.force }}"
