---
# site.yml would take it for that of an unfinished update.
- name: Delete the saved release
  nebula.ha.release_rollback:
    state: absent

- name: Let oned start and reach the other servers
  nebula.ha.upgrade_state:
    oned: free

- name: Start oned
  nebula.ha.unit_started:
    name: opennebula
    wait: "{{ upgrade_wait_s }}"

- name: Start the web interface
  ansible.builtin.include_role: {name: nebula.ha.frontend, tasks_from: steps/parts/other_services.yml, rolespec_validate: false}
