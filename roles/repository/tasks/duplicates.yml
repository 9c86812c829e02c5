---
- name: Find duplicate definitions of the repository
  ansible.builtin.find:
    paths: [/etc/apt, /etc/apt/sources.list.d]
    patterns: ["*.list", "*.sources"]
    excludes: opennebula.sources
    contains: "{{ __repository_source_pattern }}"
  register: __repository_duplicates

# Remove only the matching lines, because a .list file may define other repositories too.
- name: Remove duplicate lines from apt's source lists
  ansible.builtin.lineinfile:
    path: "{{ item }}"
    regexp: "{{ __repository_source_pattern }}"
    state: absent
  loop: "{{ __repository_duplicates.files | map(attribute='path') | select('match', '.*[.]list$') }}"

- name: Remove duplicate apt sources
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ __repository_duplicates.files | map(attribute='path') | select('match', '.*[.]sources$') }}"
