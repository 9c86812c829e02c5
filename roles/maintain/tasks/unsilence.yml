---
# The front-end that the run has used so far may be the cause of its failure.
- name: Find a reachable front-end
  ansible.builtin.ping:
  loop: "{{ maintain_frontends | rejectattr('name', 'equalto', inventory_hostname) }}"
  loop_control:
    label: "{{ item.name }}"
    break_when: __maintain_pings.ping is defined
  delegate_to: "{{ item.name }}"
  ignore_unreachable: true
  failed_when: false
  register: __maintain_pings

- name: Use that front-end from now on
  ansible.builtin.set_fact:
    __maintain_peer: "{{ (__maintain_pings.results | last).item }}"

# Alertmanager rejects an end that has passed.
- name: End the host's alert silence
  nebula.ha.alert_silence:
    servers: "{{ __maintain_alertmanagers }}"
    host: "{{ inventory_hostname }}"
    duration: 10
    create: false
  delegate_to: "{{ __maintain_peer.name }}"
  ignore_unreachable: true
  failed_when: false
  register: __maintain_unsilenced
  when: __maintain_monitored
