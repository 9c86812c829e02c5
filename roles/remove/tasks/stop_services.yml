---
- name: Stop and disable the services of the leaving host
  nebula.ha.service:
    stopped: "{{ __remove_groups | nebula.ha.leaving_units }}"
  register: __remove_stop

# These stay valid without the host, and DNS credentials often control a whole domain.
- name: Delete the TLS keys and the DNS credentials
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop:
    - /etc/nebula-ha/acme
    - /var/lib/nebula-acme
    # A supplied certificate's file may contain the key too. Without it, site treats a returning host as a new load balancer.
    - /etc/haproxy/one.pem
    - /etc/haproxy/one.pem.key
    - /etc/haproxy/one.pem.series
    # What an interrupted installation of a certificate leaves.
    - /etc/haproxy/one.pem.tmp
    - /etc/haproxy/one.pem.series.tmp
    - /etc/haproxy/one.pem.key.tmp
    - /etc/haproxy/one.pem.key.new
  when: __remove_stop is reachable and 'balancers' in __remove_groups
