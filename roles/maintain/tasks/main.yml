---
- name: Validate the options for a bad link
  ansible.builtin.fail:
    msg: "With maintain_bad_link=true, the host stays out of service until its repair. {{ __maintain_conflicts | join(' ') }}"
  vars:
    __maintain_conflicts: >-
      {{ ['maintain_host selects ' ~ __maintain_hosts | join(', ') ~ ': name one host.'] * (__maintain_hosts | length > 1)
      + ['maintain_reboot is true: omit it.'] * (maintain_reboot | bool)
      + ['maintain_update is true: omit it.'] * (maintain_update | bool) }}
  when: maintain_bad_link | bool and __maintain_conflicts | length > 0

- name: Select the hosts to maintain
  ansible.builtin.include_tasks: select.yml
  when: maintain_stage == 'choose'

- name: Maintain one host
  ansible.builtin.include_tasks: host.yml
  when:
    - maintain_stage == 'host'
    # An update installs packages and reboots the host.
    - not maintain_update | bool or ('install' not in ansible_skip_tags and 'service' not in ansible_skip_tags)
