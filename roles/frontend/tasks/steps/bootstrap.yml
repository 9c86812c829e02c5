---
# Creates the zone on the first front-end and copies it to the others. Each follower gets its ID after its copy, and the first front-end
# gets its ID last. If the run is interrupted before that, the next run repeats all copies.

# Otherwise each oned would run in solo mode and create a zone of its own.
- name: Stop oned on all but the first front-end
  ansible.builtin.systemd_service:
    name: opennebula
    state: stopped
  when: inventory_hostname in step.stop

- name: Let a single front-end finish its operations
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/idle.yml"
  when: step.in_use and inventory_hostname == step.seed

- name: Create the zone on the first front-end
  when: step.solo and inventory_hostname == step.seed
  block:
    # oned would generate a weak one. An existing key stays, because data may be encrypted with it.
    - name: Generate the zone's encryption key
      ansible.builtin.shell:
        cmd: >-
          umask 077 && cd /var/lib/one/.one && key=$(mktemp --suffix='~' one_key.XXXXXX)
          && python3 -I -c 'import secrets; print(secrets.token_hex(32))' >"$key"
          && chown --no-dereference --reference=. "$key" && sync "$key" && mv "$key" one_key
        creates: /var/lib/one/.one/one_key

    - name: Start oned in solo mode on the first front-end
      nebula.ha.unit_started:
        name: opennebula
        wait: "{{ __one_oned_start_s }}"

    - name: Add the front-ends to the new zone
      nebula.ha.zone_server:
        name: "{{ item.name }}"
        endpoint: "{{ item.endpoint }}"
      loop: "{{ step.servers }}"
      loop_control:
        label: "{{ item.name }}"

# Nothing may write to the database while it is copied.
- name: Stop oned on the first front-end
  ansible.builtin.systemd_service:
    name: opennebula
    state: stopped
  when: inventory_hostname == step.seed

- name: Read the new zone's servers and their IDs
  nebula.ha.zone_member:
    name: "{{ step.seed }}"
    endpoint: "{{ frontend_endpoint }}"
    host: "{{ step.seed_address }}"
    database: "{{ frontend_db_name }}"
  register: __frontend_zone
  delegate_to: "{{ step.seed }}"
  run_once: true

- name: Read oneadmin's credentials on the first front-end
  nebula.ha.zone_credentials:
  delegate_to: "{{ step.seed }}"
  run_once: true
  register: __frontend_credentials
  no_log: true

- name: Copy the first front-end to the others
  when: inventory_hostname in step.followers
  block:
    - name: Copy the first front-end's credentials
      nebula.ha.zone_credentials:
        files: "{{ __frontend_credentials.files }}"
      no_log: true

    - name: Save a dump of the database that is replaced
      ansible.builtin.include_role:
        name: nebula.ha.database
        tasks_from: keep.yml
      when: inventory_hostname in step.dump

    # Forced, because there is no shared Raft log yet that the copy could conflict with.
    - name: Copy the first front-end's database
      nebula.ha.database_clone:
        source: "{{ step.seed_address }}"
        database: "{{ frontend_db_name }}"
        timeout: "{{ frontend_db_copy_timeout_s }}"
        force: true

    - name: Write SERVER_ID of the other front-ends
      nebula.ha.oned_conf:
        path: /etc/one/oned.conf
        settings: &id
          FEDERATION:
            SERVER_ID: >-
              {{ (__frontend_zone.member.database.servers | selectattr('endpoint', 'equalto', frontend_endpoint) | first).id }}

- name: Write SERVER_ID of the first front-end
  nebula.ha.oned_conf:
    path: /etc/one/oned.conf
    settings: *id
  when: inventory_hostname == step.seed
