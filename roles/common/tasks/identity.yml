---
- name: Set the hostname
  ansible.builtin.hostname:
    name: "{{ common_hostname }}"
    use: debian
  when: common_hostname | length > 0

- name: Write the time zone's name into /etc/timezone
  nebula.ha.text_files:
    files:
      /etc/timezone: "{{ common_timezone }}\n"

- name: Set the time zone
  ansible.builtin.file:
    src: "/usr/share/zoneinfo/{{ common_timezone }}"
    dest: /etc/localtime
    state: link
    force: true # in check mode, tzdata may not be installed yet
