---
- name: Select the hosts to maintain
  ansible.builtin.include_tasks: select.yml
  when: maintain_stage == 'choose'

- name: Maintain one host
  ansible.builtin.include_tasks: host.yml
  when:
    - maintain_stage == 'host'
    # An update installs packages and reboots the host.
    - not maintain_update | bool or ('install' not in ansible_skip_tags and 'service' not in ansible_skip_tags)
