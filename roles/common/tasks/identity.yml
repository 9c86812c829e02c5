---
# A cloned or renamed host keeps the installer's line, and would connect to itself instead of the host that the line names.
- name: Disable a 127.0.1.1 line that names another host
  ansible.builtin.replace:
    path: /etc/hosts
    regexp: '(?i)^(?=[ \t]*127\.0\.1\.1(?:[ \t]+[^\s#]+)*[ \t]+(?:{{ __common_other_hosts | map("regex_escape") | join("|") }})(?![^\s#]))'
    replace: "# "
  when: __common_other_hosts | length > 0

- name: Set the hostname
  ansible.builtin.hostname:
    name: "{{ common_hostname }}"
    use: debian
  when: common_hostname | length > 0

- name: Write the time zone's name into /etc/timezone
  ansible.builtin.copy:
    content: "{{ common_timezone }}\n"
    dest: /etc/timezone
    owner: root
    group: root
    mode: "0644"

- name: Set the time zone
  ansible.builtin.file:
    src: "/usr/share/zoneinfo/{{ common_timezone }}"
    dest: /etc/localtime
    state: link
    force: true # in check mode, tzdata may not be installed yet
