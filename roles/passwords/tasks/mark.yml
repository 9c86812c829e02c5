---
- name: Write the marker of the unfinished rotation
  nebula.ha.text_files:
    files: "{{ __one_rotation_files }}"

- name: Record that the playbook is running
  ansible.builtin.file:
    path: "{{ __one_rotation_marker }}"
    state: touch
    mode: "0644"
