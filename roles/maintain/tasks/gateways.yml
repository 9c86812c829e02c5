---
# A stopped service has no status file.
- name: Read the gateways' status on the front-ends
  ansible.builtin.shell: test ! -e /run/nebula-gateway/status.json || cat /run/nebula-gateway/status.json
  delegate_to: "{{ item }}"
  loop: "{{ [inventory_hostname] + __maintain_running | map(attribute='name') | list }}"
  register: __maintain_gateways
  changed_when: false
  check_mode: false

# A gateway that has failed on this host too loses nothing by the move.
- name: Require a front-end that can take over the gateways
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} runs the gateways of the private networks, and no other front-end can take them over.
      Run nebula.ha.health, resolve gateway_stopped or gateway_failed, then run the playbook again.
  vars:
    __maintain_states: "{{ __maintain_gateways.results | map(attribute='stdout') | map('default', '{}', true) | map('from_json') | list }}"
    __maintain_own: "{{ __maintain_states | first }}"
    __maintain_standbys: "{{ __maintain_states[1:] | select | selectattr('state', 'in', ['BACKUP', 'MASTER']) | list }}"
  when:
    - __maintain_own.state | default('') == 'MASTER' and __maintain_own.networks | length > 0
    - __maintain_standbys | map(attribute='failed') | select('subset', __maintain_own.failed) | list == []
