---
- name: Stop oned for the rollback
  ansible.builtin.systemd_service:
    name: opennebula
    state: stopped

- name: Restore the saved packages and configuration
  nebula.ha.release_rollback:
    state: restored
  register: __frontend_restored
  until: __frontend_restored.msg | default('') is not search('locked by')
  retries: 90
  delay: 10

- name: Start oned with the restored release
  nebula.ha.unit_started:
    name: opennebula
    wait: "{{ __one_oned_start_s }}"

# The next task starts it with the restored code.
- name: Stop the web interface of the abandoned release
  ansible.builtin.systemd_service:
    name: "{{ __frontend_web_unit }}"
    state: stopped
  when: __frontend_serves_web

- name: Start the services that the packages have stopped
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/steps/parts/other_services.yml"
