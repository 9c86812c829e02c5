---
- name: Start keepalived on a new load balancer
  nebula.ha.unit_started:
    name: keepalived

- name: Wait until the virtual IP responds
  ansible.builtin.wait_for:
    host: "{{ balancer_virtual_ip }}"
    port: "{{ balancer_web_port }}"
    timeout: 60
    msg: >-
      The virtual IP does not respond at {{ balancer_virtual_ip }}:{{ balancer_web_port }}: see 'journalctl --unit keepalived' on
      {{ balancer_hosts | join(' and ') }}.
  when: not ansible_check_mode
