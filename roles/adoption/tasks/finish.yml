---
# Not earlier: users reached the API and the web interface on these hosts directly, until the load balancers served them.
- name: Restrict the cloud's ports
  ansible.builtin.include_role:
    name: nebula.ha.firewall
    rolespec_validate: false

- name: Revoke the old passwords
  ansible.builtin.include_role:
    name: nebula.ha.passwords
    rolespec_validate: false
  vars:
    passwords_stage: new

- name: Restrict the database user to its database
  ansible.builtin.include_role:
    name: nebula.ha.database
    tasks_from: grants.yml
    rolespec_validate: false

- name: Drop the old database accounts and end the adoption
  nebula.ha.adoption:
    state: finished
