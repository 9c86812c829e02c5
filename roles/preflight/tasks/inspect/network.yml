---
- name: Plan the host's declared network
  nebula.ha.host_network:
    state: inspected
    bridge: "{{ __preflight_declaration.bridge }}"
    interfaces: "{{ __preflight_declaration.interfaces }}"
    addresses: "{{ __preflight_declaration.addresses }}"
  register: __preflight_network
  ignore_unreachable: true
  any_errors_fatal: false
