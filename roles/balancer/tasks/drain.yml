---
- name: Query HAProxy for the active API server
  nebula.ha.machine_info:
    balancer:
      socket: "{{ __balancer_socket }}"
      certificate: "{{ __balancer_certificate }}"
  register: __balancer_status
  when: balancer_drain_state == 'drain' and balancer_drain_backend != 'web'

# Only the leader gets API calls, so no front-end would take its place. The state maint still takes a broken leader out at once.
- name: Refuse to drain the leader
  ansible.builtin.assert:
    that: __balancer_active_servers != [balancer_drain_host]
    fail_msg: >-
      {{ balancer_drain_host }} is the zone's leader, so draining it would leave the API, OneFlow and OneGate without a server. Move the
      leadership first (on {{ balancer_drain_host }}: systemctl stop opennebula), or set balancer_drain_state to maint to disable it
      immediately.
    quiet: true
  vars:
    __balancer_active_servers: >-
      {{ __balancer_status.looks.haproxy.servers | default([]) | selectattr('backend', 'equalto', 'api')
      | selectattr('state', 'equalto', 'up') | map(attribute='server') | list }}
  when: __balancer_status is not skipped

- name: Set the server's state in HAProxy
  community.general.haproxy:
    socket: "{{ __balancer_socket }}"
    host: "{{ balancer_drain_host }}"
    state: "{{ {'ready': 'enabled', 'drain': 'drain', 'maint': 'disabled'}[balancer_drain_state] }}"
    backend: "{{ item | default(omit, true) }}"
    drain: "{{ balancer_drain_state == 'drain' }}"
    wait: "{{ balancer_drain_state == 'drain' }}"
    wait_interval: 1
    wait_retries: "{{ balancer_drain_timeout_s }}"
  loop: "{{ __balancer_backends[balancer_drain_backend] }}"
  loop_control:
    label: "{{ item or 'all' }}"
  register: __balancer_drained
  changed_when: __before != __after
  vars:
    __before: "{{ __balancer_drained.state_before | default([], true) | map(attribute='status') }}"
    __after: "{{ __balancer_drained.state_after | default([], true) | map(attribute='status') }}"
  when: not ansible_check_mode

- name: Check that the server exists in HAProxy
  ansible.builtin.assert:
    that: __balancer_drained.results | map(attribute='state_after', default=none) | select | length == __balancer_drained.results | length
    fail_msg: >-
      HAProxy on {{ inventory_hostname }} has no server {{ balancer_drain_host }}: specify one of
      {{ balancer_web_servers | union(balancer_api_servers) | sort | join(', ') }}, or run the balancer role first.
    quiet: true
  when: not ansible_check_mode
