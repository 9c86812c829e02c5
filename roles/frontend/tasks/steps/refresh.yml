---
# Gives a server of the zone a fresh copy of the database. It keeps its entry and its id.
- name: Copy the zone to the front-end
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/copy.yml"

- name: Write SERVER_ID of the refreshed front-end
  nebula.ha.oned_conf:
    path: /etc/one/oned.conf
    settings:
      FEDERATION:
        SERVER_ID: "{{ step.id }}"

- name: Start the refreshed front-end
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/serve.yml"
