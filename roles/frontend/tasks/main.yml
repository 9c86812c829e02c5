---
# The plan for each front-end depends on the state of all of them.
- name: Check that no front-end has failed in this run
  ansible.builtin.fail:
    msg: >-
      {{ __frontend_dropped | join(', ') }} failed earlier in this run. Fix the error shown above, then run the playbook again. The zone was
      not changed.
  when: __frontend_dropped | length > 0
  run_once: true
  tags: [always]

# The file is chosen at parse time, because a `when` condition would fork a worker for every host on every run.
- name: Install OpenNebula
  ansible.builtin.import_tasks: "{{ 'predict' if ansible_check_mode else 'install' }}.yml"

# Before the configuration, which a rollback replaces.
- name: Confirm or roll back an unfinished update
  ansible.builtin.include_tasks:
    file: resume_update.yml
    apply:
      tags: [service]
  when: ansible_facts['update_unfinished'] | default(false) and not ansible_check_mode
  tags: [service]

- name: Take over the existing front-end's database and files
  ansible.builtin.include_tasks:
    file: origin.yml
    apply:
      tags: [always]
  when: "'one_adopt' | nebula.ha.setting"
  tags: "{{ 'configure service' | nebula.ha.step_tags }}"

- name: Configure oned
  ansible.builtin.import_tasks: configure.yml
  tags: [configure]

# The zone plan reads MariaDB, and would predict a new zone.
- name: End the role in check mode if the zone is still in SQLite
  ansible.builtin.meta: end_role
  when: ansible_check_mode and __frontend_origin.on_sqlite | default(false)
  tags: [service]

# Before the zone's restarts, because a zone that stalls on a full log would not pass their health checks.
- name: Prepare the database of a running zone
  ansible.builtin.import_tasks: schema.yml
  when: __database_available | default(true)
  tags: [configure]

- name: Join all front-ends into one zone
  ansible.builtin.import_tasks: zone.yml
  tags: [service]
