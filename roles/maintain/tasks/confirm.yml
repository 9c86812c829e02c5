---
- name: Wait for the operator to finish the maintenance
  ansible.builtin.pause:
    prompt: "{{ inventory_hostname }} is out of service and ready for maintenance. Type done when it is running again"
  register: __maintain_answer

- name: Keep the host out of service without confirmation
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} stays out of service, because 'done' was not entered. To return it to service, run the same command with
      -e maintain_done=true
  when: __maintain_answer.user_input | default('') | trim != 'done'
