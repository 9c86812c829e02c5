---
- name: Write the new CA certificate to the inventory
  ansible.builtin.copy:
    content: "{{ one_ca_certificate | trim }}\n"
    dest: "{{ secrets_ca_file }}"
    mode: "0644"
  when: one_ca_certificate is defined
