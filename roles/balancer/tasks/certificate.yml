---
- name: Install the supplied certificate and its key
  nebula.ha.haproxy_certificate:
    path: "{{ __balancer_certificate }}"
    certificate: "{{ lookup('ansible.builtin.file', balancer_certificate, rstrip=false) | b64encode }}"
    key: "{{ lookup('ansible.builtin.file', balancer_certificate_key, rstrip=false) | b64encode }}"
  when: balancer_certificate | length > 0

- name: Renew the certificate with the cloud's CA
  ansible.builtin.include_tasks: sign.yml
  vars:
    __balancer_signing_key: "{{ __balancer_key ~ ('' if __balancer_state.key_usable else '.new') }}"
  when:
    - balancer_certificate | length == 0
    - not __balancer_state.current

- name: Restrict the key to root
  ansible.builtin.file:
    path: "{{ __balancer_key }}"
    owner: root
    group: root
    mode: "0600"
  when: __balancer_state.key_exposed
