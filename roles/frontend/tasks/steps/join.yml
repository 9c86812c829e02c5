---
# Adds a new front-end to the zone. The database is copied before the zone entry is added, so that the server counts toward the quorum only
# when it is ready. SERVER_ID is written last, so a front-end with an ID always has the zone's database.
- name: Copy the zone to the joining front-end
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/copy.yml"

- name: Add the joining front-end to the zone
  nebula.ha.zone_server:
    name: "{{ step.name }}"
    endpoint: "{{ step.endpoint }}"
    host: "{{ step.seed_address }}"
  delegate_to: "{{ step.seed }}"
  register: __frontend_server

# oned counts votes by its own list of servers. With the copy's older list, a second server would elect itself alone.
- name: Copy the zone's new list of servers to the joining front-end
  nebula.ha.database_clone:
    source: "{{ step.seed_address }}"
    database: "{{ frontend_db_name }}"
    only_zones: true

- name: Write SERVER_ID of the joining front-end
  nebula.ha.oned_conf:
    path: /etc/one/oned.conf
    settings:
      FEDERATION:
        SERVER_ID: "{{ __frontend_server.server.id }}"

- name: Start the joining front-end
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/serve.yml"
