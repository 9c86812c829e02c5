---
- name: Delete the marker of the unfinished rotation
  ansible.builtin.file:
    path: "{{ __one_rotation_marker }}"
    state: absent
