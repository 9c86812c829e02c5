---
# A running oned must not lose its database. In that case the frontend role stops oned, restarts MariaDB and starts oned again, one
# front-end at a time.
- name: Check whether oned is running
  ansible.builtin.service_facts:

- name: Restart MariaDB unless oned is running
  nebula.ha.unit_started:
    name: mariadb
    state: restarted
  when: ansible_facts['services']['opennebula.service']['state'] | default('stopped') != 'running'
