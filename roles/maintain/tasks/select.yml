---
- name: Reject hosts that are not in the inventory
  ansible.builtin.fail:
    msg: >-
      {{ 'Specify a host: -e maintain_host=NAME.' if __maintain_hosts | length == 0 else
      __maintain_unknown | join(', ') ~ ' is not in the inventory. Available hosts: ' ~ groups['all'] | sort | join(', ') ~ '.' }}
  when: __maintain_hosts | length == 0 or __maintain_unknown | length > 0
  vars:
    __maintain_unknown: "{{ __maintain_hosts | difference(groups['all']) }}"

- name: Add the hosts to the group maintained
  ansible.builtin.add_host:
    name: "{{ item }}"
    groups: [maintained]
  loop: "{{ __maintain_hosts }}"
  changed_when: false # an in-memory group does not change the host
