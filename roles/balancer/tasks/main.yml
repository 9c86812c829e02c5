---
- name: Check whether the load balancer has a certificate
  ansible.builtin.stat:
    path: "{{ __balancer_certificate }}"
    get_checksum: false
    get_mime: false
  register: __balancer_certificate_file
  tags: [configure]

# Install packages first: validating HAProxy's configuration needs the certificate, and creating that needs the packages.
- name: Install the load balancer's packages
  nebula.ha.packages:
    name: "{{ __balancer_packages }}"
    install_recommends: false
  when: __balancer_packages | difference(ansible_facts['packages'] | default({}) | list) | length > 0
  tags: [install]

- name: Install the load balancer's certificate
  ansible.builtin.import_tasks: certificate.yml
  when: not ansible_check_mode or __balancer_certificate_file.stat.exists
  tags: [configure]

- name: Find the interface that has one_address
  ansible.builtin.command: ip -json -4 address show to {{ balancer_address }}
  register: __balancer_links
  changed_when: false
  check_mode: false
  when: balancer_floating_address | length > 0
  tags: ["{{ ['configure', 'service'] | difference(ansible_skip_tags) }}"]

- name: Require an interface with one_address
  ansible.builtin.fail:
    msg: >-
      No interface of {{ inventory_hostname }} has the address {{ balancer_address }}, so there is no interface for the virtual IP
      {{ balancer_floating_address }}. Set one_address to one of this host's addresses.
  when:
    - balancer_floating_address | length > 0
    - "'ifname' not in __balancer_links.stdout"
  tags: ["{{ ['configure', 'service'] | difference(ansible_skip_tags) }}"]

- name: Configure and start the load balancer's services
  nebula.ha.service:
    packages: "{{ __balancer_packages }}"
    users: "{{ ['keepalived_script'] if balancer_floating_address else [] }}"
    files: "{{ __balancer_haproxy_files | combine(__balancer_keepalived_files if balancer_floating_address else {}) }}"
    validate:
      /etc/haproxy/haproxy.cfg: /usr/sbin/haproxy -c -q -f %s
      # With a check script configured, keepalived's config test signals its own process group, which must not include Ansible.
      /etc/keepalived/keepalived.conf: setsid --wait env --ignore-signal=TERM /usr/sbin/keepalived --config-test --use-file %s
    units: "{{ __balancer_units }}"
  register: __balancer_service
  tags: ["{{ ['configure', 'service'] | difference(ansible_skip_tags) }}"]

# A reload keeps existing connections in the old HAProxy process. The holder of the virtual IP goes last, once the others are serving.
- name: Reload the load balancers one at a time
  ansible.builtin.include_role:
    name: nebula.ha.rolling_restart
    apply:
      tags: [service, "{{ 'service' if 'configure' in ansible_skip_tags else 'configure' }}"]
  vars:
    rolling_restart_turns: "{{ __balancer_turns }}"
    rolling_restart_last: [ip, -oneline, "-4", address, show, to, "{{ balancer_user_address }}"]
    rolling_restart_url: "http://127.0.0.1:{{ balancer_stats_port }}/alive"
  when: __balancer_turns | length > 0
  tags: [service, "{{ ['configure'] | difference(ansible_skip_tags) }}"]

- name: Start keepalived on a new load balancer
  nebula.ha.unit_started:
    name: keepalived
  when: __balancer_is_new
  tags: [configure, service]

- name: Wait until the virtual IP responds
  ansible.builtin.wait_for:
    host: "{{ balancer_floating_address }}"
    port: "{{ balancer_web_port }}"
    timeout: 60
    msg: >-
      The virtual IP does not respond at {{ balancer_floating_address }}:{{ balancer_web_port }}: see 'journalctl --unit keepalived' on
      {{ balancer_hosts | join(' and ') }}.
  when:
    - __balancer_is_new
    - not ansible_check_mode
  tags: [configure, service]
