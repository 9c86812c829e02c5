---
- name: Update apt's lists
  nebula.ha.packages:
    update_cache: true
    cache_valid_time: 3600
  changed_when: false

- name: Check for updates of the system
  nebula.ha.packages:
    upgrade: dist
  check_mode: true
  register: __maintain_updates

- name: Check for an update that was interrupted
  ansible.builtin.stat:
    path: "{{ __maintain_mark }}"
  register: __maintain_begun
