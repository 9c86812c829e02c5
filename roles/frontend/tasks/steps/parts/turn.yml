---
# Restarts one front-end while the others keep serving.
- name: Stop oned for its restart
  ansible.builtin.systemd_service:
    name: opennebula
    state: stopped

- name: Upgrade OpenNebula if outdated
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/steps/parts/upgrade.yml"
  when: inventory_hostname in step.outdated

- name: Restart MariaDB with its new settings
  nebula.ha.unit_started:
    name: mariadb
    state: restarted
  when: inventory_hostname in step.databases

- name: Start oned with its new settings
  nebula.ha.unit_started:
    name: opennebula
    wait: "{{ __one_oned_start_s }}"
    # An update can be rolled back, and the zone lacks this server until then.
    fail_on_crash_loop: "{{ inventory_hostname in step.outdated }}"
  when: inventory_hostname not in step.staged

- name: Try the operator's staged settings
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/steps/parts/trial.yml"
  when: inventory_hostname in step.staged
