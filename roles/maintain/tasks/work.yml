---
- name: Create the update-in-progress marker
  ansible.builtin.copy:
    content: ""
    dest: "{{ __maintain_marker }}"
    mode: "0644"
  when: maintain_update | bool

# Packages must not start services before the reboot, because other hosts have taken them over.
- name: Install the system updates
  nebula.ha.packages:
    upgrade: dist
    policy_rc_d: 101
  when: maintain_update | bool

- name: Reboot the host
  ansible.builtin.reboot:
    msg: Restarted by nebula.ha.maintain
  when: __maintain_reboots

- name: Wait for the operator to finish the maintenance
  ansible.builtin.pause:
    prompt: "{{ inventory_hostname }} is out of service and ready for maintenance. Type done when it is running again"
  register: __maintain_answer
  when: not __maintain_reboots

- name: Keep the host out of service without confirmation
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} stays out of service, because 'done' was not entered. To return it to service, run the same command with
      -e maintain_done=true
  when:
    - __maintain_answer is not skipped
    - __maintain_answer.user_input | default('') | trim != 'done'
