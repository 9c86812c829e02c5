---
# For an adopted cloud. Runs before oned.conf is written, because that file says whether a zone is still in SQLite, and whether a
# front-end is new.
- name: Read each front-end's database back end
  nebula.ha.database_backend_info:
    database: "{{ frontend_db_name }}"
  register: __frontend_backends

- name: Select the front-end that has the zone
  ansible.builtin.set_fact:
    __frontend_origin: >-
      {{ __frontend_read | zip(__frontend_read | map('extract', hostvars, '__frontend_backends')) | nebula.ha.zone_origin }}
  vars:
    # In check mode, a host without OpenNebula has left the role.
    __frontend_read: >-
      {{ frontend_hosts | map('extract', hostvars) | selectattr('__frontend_backends.backend', 'defined')
      | map(attribute='inventory_hostname') }}
  run_once: true

- name: Check that the existing zone can be taken over
  ansible.builtin.fail:
    msg: "{{ __frontend_obstacles | join(' ') }}"
  vars:
    __frontend_obstacles: >-
      {{ __frontend_origin.refuse
      + ([__frontend_dropped | join(', ') ~ ' failed earlier in this run. Fix the error shown above, then run the playbook again.']
      if __frontend_dropped else [])
      + ([__frontend_origin.source ~ ' still uses SQLite. Run nebula.ha.site with both of the tags configure and service to convert it.']
      if __frontend_origin.on_sqlite and __frontend_tags | length < 2 else []) }}
  when: __frontend_obstacles | length > 0
  run_once: true

- name: Show what is taken over
  ansible.builtin.debug:
    msg: "{{ __frontend_origin.why }}"
  when: __frontend_origin.why | length > 0
  run_once: true

- name: Copy the operator's settings and drivers to a new front-end
  when: inventory_hostname in __frontend_origin.heirs and 'configure' in __frontend_tags
  block:
    - name: Read the files that differ from OpenNebula's packages
      nebula.ha.frontend_files:
      delegate_to: "{{ __frontend_origin.source or inventory_hostname }}" # evaluated even if the task is skipped
      throttle: 4
      register: __frontend_files
      no_log: true

    - name: Write the files on the new front-end
      nebula.ha.frontend_files:
        archive: "{{ __frontend_files.archive }}"
        address: "{{ frontend_address }}"

- name: Move the zone from SQLite to MariaDB
  when: inventory_hostname in __frontend_origin.convert
  module_defaults:
    group/nebula.ha.zone:
      port: "{{ frontend_port }}"
  block:
    - name: Let oned finish its operations
      ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/idle.yml"

    # oned stays stopped until the zone plan starts it with its new settings.
    - name: Stop oned and convert its database
      nebula.ha.database_convert:
        database: "{{ frontend_db_name }}"
        user: "{{ frontend_db_user }}"
        password: "{{ frontend_db_password }}"
