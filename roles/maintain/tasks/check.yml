---
# These tasks change nothing.
- name: Require a connection to the host
  ansible.builtin.ping:
  when: __maintain_connects

- name: Wait until the zone and Ceph can do without the host
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/redundancy.yml"

- name: Read the node's measures against gray failures
  ansible.builtin.shell: test ! -e /run/nebula-vm-agent/relief.json || cat /run/nebula-vm-agent/relief.json
  register: __maintain_relief
  changed_when: false
  check_mode: false
  when: __maintain_node and __maintain_connects

- name: Require that no other hosts reach each other through this one
  ansible.builtin.fail:
    msg: >-
      Nothing was changed. {{ inventory_hostname }} relays the traffic of two hosts whose direct path is broken.
      Run nebula.ha.health, resolve link_faulty, then run the playbook again.
  when: (__maintain_relief.stdout | default('{}', true) | from_json).done | default([]) | select('match', 'relay ') is any

- name: Plan the migrations
  nebula.ha.evacuation:
    host: "{{ __maintain_address }}"
    port: "{{ __maintain_port }}"
    name: "{{ inventory_hostname }}"
  delegate_to: "{{ __maintain_peer.name }}"
  check_mode: true
  changed_when: false
  register: __maintain_plan
  when: __maintain_node and not ansible_check_mode

- name: Require that all VMs can migrate live
  ansible.builtin.fail:
    msg: >-
      Nothing was changed. {{ inventory_hostname }} cannot be evacuated:
      {{ __maintain_plan.stays.items() | map('join', ' ') | join('; ') }}.
      Power off these VMs (onevm poweroff), then run the playbook again.
  when: __maintain_plan.stays | default({}) | length > 0
