---
- name: Require that one host is maintained at a time
  ansible.builtin.assert:
    that: ansible_play_batch | length == 1
    quiet: true
    fail_msg: "{{ ansible_play_batch | join(', ') }} would be out of service at the same time: pass maintain_update with -e."

- name: Check the host for updates
  ansible.builtin.include_tasks: updates.yml
  when: maintain_update | bool

- name: Take the host out of service
  ansible.builtin.include_tasks: leave.yml
  when:
    - __maintain_needed
    - not maintain_done | bool

- name: Perform the maintenance
  ansible.builtin.include_tasks: work.yml
  when:
    - __maintain_needed
    - not maintain_done | bool
    - not ansible_check_mode

- name: Return the host to service
  ansible.builtin.include_tasks: return.yml
  when:
    - __maintain_needed
    - not ansible_check_mode

- name: Predict which VMs return
  ansible.builtin.include_tasks: return_vms.yml
  when:
    - __maintain_needed
    - ansible_check_mode
    - inventory_hostname in maintain_nodes
