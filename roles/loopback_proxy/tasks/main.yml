---
- name: Install and start the loopback proxy
  nebula.ha.service:
    packages: "{{ loopback_proxy_packages }}"
    files: "{{ __loopback_proxy_files | combine(__loopback_proxy_oned_files if __loopback_proxy_local_oned else {}) }}"
    validate:
      /etc/haproxy/loopback.cfg: /usr/sbin/haproxy -c -q -L {{ inventory_hostname }} -f %s
    units:
      nebula-loopback:
        at_once: true
        restart: [/etc/systemd/system/nebula-loopback.service]
        reload: [/etc/haproxy/loopback.cfg]
        # If oned still binds the loopback address, systemd keeps retrying the proxy until the port is free.
        wait: "{{ not __loopback_proxy_local_oned }}"
    # The package's own haproxy unit is used only on load balancers.
    stopped: "{{ [] if inventory_hostname in loopback_proxy_balancers else ['haproxy'] }}"
  when: __loopback_proxy_wanted
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

- name: End the role on a host that needs the loopback proxy
  ansible.builtin.meta: end_role
  when: __loopback_proxy_wanted
  tags: [configure, service]

# On a front-end that is no longer a load balancer, oned listens on all addresses again, so the old proxies must release its port.
- name: Check for a leftover loopback proxy
  nebula.ha.unit_info:
    name: nebula-loopback
  register: __loopback_proxy_leftover
  when: "'haproxy' in ansible_facts['packages'] | default(['haproxy'])"
  tags: [configure, service]

# Stop the loopback proxy last. While it runs, the next run knows that this cleanup is incomplete.
- name: Stop the former load balancer's services
  nebula.ha.service:
    stopped: [keepalived, nebula-acme.service, nebula-certificate.timer, nebula-certificate.service, haproxy, nebula-loopback]
  when: __loopback_proxy_leftover.state | default('absent') in ['active', 'activating']
  tags: [configure, service]
