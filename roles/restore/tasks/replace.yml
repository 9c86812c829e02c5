---
# Two front-ends with the old database would form a quorum, so none may start until all have the new one.
- name: Prevent oned from starting
  nebula.ha.service:
    files: "{{ {__restore_block: lookup('ansible.builtin.file', 'nebula-restore.conf', rstrip=false)} }}"

- name: Stop oned
  ansible.builtin.systemd_service:
    name: opennebula
    state: stopped
    daemon_reload: true

- name: Find the most recent database, now that it no longer changes
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/position.yml"

- name: Save the database that will be replaced
  when: (__restore_position.stdout | from_json).applied >= 0 and not __restore_source.prepared
  block:
    - name: Save a dump of the database
      ansible.builtin.include_role:
        name: nebula.ha.database
        tasks_from: keep.yml
  rescue:
    - name: Record why the dump failed
      ansible.builtin.set_fact:
        __restore_dump_error: "{{ inventory_hostname }}: {{ ansible_failed_result.msg | trim }}"
      when: ansible_failed_result is defined

- name: Restart oned on the current database if the dump failed
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/start.yml"
  when: __restore_dump_errors | length > 0

- name: Report why the database was not saved
  ansible.builtin.fail:
    msg: >-
      The database was not replaced, because its dump failed on {{ __restore_dump_errors | join('; ') }}. Free space in /var/backups. If
      the database is damaged, drop it on that front-end before you repeat this run: systemctl stop opennebula; mariadb-admin
      --no-defaults --skip-ssl drop {{ 'one_db_name' | nebula.ha.setting }}
  when: __restore_dump_errors | length > 0
  run_once: true

- name: Merge the VMs' current state into the backup
  ansible.builtin.command:
    argv: "{{ [__restore_command, 'restore-zone', 'prepare', '--backup=' ~ __restore_backup] + __restore_options }}"
  register: __restore_prepared
  changed_when: true
  failed_when: false
  delegate_to: "{{ __restore_seed }}"
  run_once: true

- name: Restart oned on the current database if the preparation failed
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/start.yml"
  when: __restore_prepared.rc != 0 and not __restore_source.prepared

- name: Report why the backup cannot be restored
  ansible.builtin.fail:
    msg: "The database was not replaced. {{ __restore_prepared.stderr }}"
  when: __restore_prepared.rc != 0
  run_once: true

- name: Show what onedb cannot repair
  ansible.builtin.debug:
    msg: "{{ __restore_prepared.stdout_lines }}"
  when: __restore_prepared.stdout_lines | length > 0
  run_once: true

- name: Load the restored database
  ansible.builtin.command:
    argv: ["{{ __restore_command }}", restore-zone, load, "--backup={{ __restore_backup }}"]
  changed_when: true
  when: inventory_hostname == __restore_seed

# No backup has the trigger, and one from an earlier release has a full log without the index. The other front-ends copy both.
- name: Prepare the tables of the restored zone
  ansible.builtin.include_role:
    name: nebula.ha.frontend
    tasks_from: schema.yml
  when: inventory_hostname == __restore_seed

- name: Read the restored credentials
  nebula.ha.zone_credentials:
  delegate_to: "{{ __restore_seed }}"
  register: __restore_credentials
  run_once: true
  no_log: true

- name: Copy the restored credentials
  nebula.ha.zone_credentials:
    files: "{{ __restore_credentials.files }}"
  no_log: true

- name: Copy the restored database
  nebula.ha.database_clone:
    source: "{{ __restore_seed | nebula.ha.host_address(hostvars) }}"
    force: true
  when: inventory_hostname != __restore_seed

- name: Write the restored zone's SERVER_ID
  nebula.ha.oned_conf:
    path: /etc/one/oned.conf
    settings:
      FEDERATION:
        SERVER_ID: "{{ __restore_frontends.index(inventory_hostname) }}"

# From here on, the next run finds the restore in the zone's attribute, and only starts the zone.
- name: Delete the prepared database
  ansible.builtin.file:
    path: /var/lib/nebula-backup/{{ __restore_backup }}.sql
    state: absent
