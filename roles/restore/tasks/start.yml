---
- name: Allow oned to start
  ansible.builtin.file:
    path: "{{ __restore_block }}"
    state: absent

- name: Reload systemd's configuration
  ansible.builtin.systemd_service:
    daemon_reload: true

- name: Start oned
  nebula.ha.unit_started:
    name: opennebula
    wait: "{{ __one_oned_start_s }}"
