---
- name: Check whether oned runs on the other front-ends
  ansible.builtin.command: systemctl is-active opennebula.service  # noqa: command-instead-of-module - the module cannot only query
  delegate_to: "{{ item.name }}"
  loop: "{{ __host_network_frontends | rejectattr('name', 'in', [inventory_hostname] + __one_absent) }}"
  loop_control:
    label: "{{ item.name }}"
  register: __host_network_oned
  changed_when: false
  # Exit statuses 3 and 4 mean that the unit is inactive or not installed.
  failed_when: __host_network_oned.rc | default(0) not in [0, 3, 4]
  ignore_unreachable: true

- name: Wait until the cloud can tolerate the loss of the host
  ansible.builtin.include_tasks: before_turn.yml
  when: __host_network_running | length > 0

- name: Change the network while HA is paused
  block:
    # The command keeps an operator's pause as it is, and `resume --timed` does not end it.
    - name: Pause VM high availability
      ansible.builtin.command:
        argv: ["{{ __host_network_ha_command }}", pause, --for, "{{ __host_network_pause_s }}"]
        removes: "{{ __host_network_ha_unit }}"
      delegate_to: "{{ __host_network_peer.name }}"
      register: __host_network_pause
      changed_when: "'HA is now' in __host_network_pause.stdout"
      when: __host_network_running | length > 0

    - name: Apply and confirm the network change
      nebula.ha.host_network:
        bridge: "{{ __host_network_declaration.bridge }}"
        interfaces: "{{ __host_network_declaration.interfaces }}"
        addresses: "{{ __host_network_declaration.addresses }}"
        peers: "{{ (inventory_hostname | nebula.ha.host_network(hostvars, peers='__host_network_mtus')).peers }}"
        timeout: "{{ host_network_rollback_s }}"
      register: __host_network_change

    - name: Record the host's MTUs for the next hosts
      ansible.builtin.set_fact:
        __host_network_mtus: "{{ __host_network_change.mtus }}"

    - name: Wait until the host has rejoined the cloud
      ansible.builtin.include_tasks: after_turn.yml
      when: __host_network_running | length > 0
  always:
    # While the host may still be rolling back, the pause is left to expire.
    - name: Resume VM high availability
      ansible.builtin.command:
        argv: ["{{ __host_network_ha_command }}", resume, --timed]
        removes: "{{ __host_network_ha_unit }}"
      delegate_to: "{{ __host_network_peer.name }}"
      register: __host_network_resume
      changed_when: "'HA is now' in __host_network_resume.stdout"
      when:
        - __host_network_running | length > 0
        - __host_network_change is undefined or __host_network_change.settled | default(false)
