---
- name: Refuse to skip the tags configure and service
  ansible.builtin.fail:
    msg: "A removal must reconfigure the remaining hosts and stop the services of the leaving ones: run this again without --skip-tags."
  when: "'configure' in ansible_skip_tags or 'service' in ansible_skip_tags"

- name: Reject hosts that cannot be removed
  ansible.builtin.fail:
    msg: "{{ __remove_errors | join(' ') }}"
  when: __remove_errors | length > 0
  vars:
    __remove_errors: "{{ groups | nebula.ha.removal_faults(__remove_hosts, remove_last | bool) }}"

- name: Ask for confirmation
  ansible.builtin.pause:
    prompt: >-
      {{ __remove_hosts | join(', ') }} will be removed from the cloud, and the cloud's services there will be stopped. Type yes to continue
  register: __remove_answer
  when: not remove_confirm | bool and not ansible_check_mode

- name: Cancel an unconfirmed removal
  ansible.builtin.fail:
    msg: >-
      {{ __remove_hosts | join(', ') }} not removed, because 'yes' was not entered. For unattended runs, pass -e remove_confirm=true
  when:
    - __remove_answer is not skipped
    - __remove_answer.user_input | default('') | trim != 'yes'

- name: Add the hosts to the group leaving
  ansible.builtin.add_host:
    name: "{{ item }}"
    groups: [leaving]
  loop: "{{ __remove_hosts }}"
