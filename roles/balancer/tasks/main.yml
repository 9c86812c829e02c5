---
# Install packages first: validating HAProxy's configuration needs the certificate, and creating that needs the packages.
- name: Install the load balancer's packages
  nebula.ha.packages:
    name: "{{ __balancer_packages }}"
    install_recommends: false
  when: __balancer_packages | reject('in', ansible_facts['packages'] | default({})) | length > 0
  tags: [install]

- name: Check the certificate and find the interface for the virtual IP
  nebula.ha.balancer_info:
    certificate: "{{ __balancer_certificate }}"
    ca: "{{ '' if balancer_certificate else one_ca_certificate | default('') }}"
    names: "{{ __balancer_san }}"
    days: "{{ balancer_certificate_days }}"
    renew_days: "{{ balancer_certificate_renew_days }}"
    address: "{{ balancer_address if balancer_virtual_ip else '' }}"
  register: __balancer_state
  tags: "{{ 'configure service' | nebula.ha.step_tags }}"

# A supplied certificate never counts as current: the task that installs it compares the files.
- name: Install the load balancer's certificate
  ansible.builtin.include_tasks:
    file: certificate.yml
    apply:
      tags: [configure]
  when:
    - not __balancer_state.current or __balancer_state.key_exposed
    - not ansible_check_mode or __balancer_state.exists
  tags: [configure]

- name: Configure and start the load balancer's services
  nebula.ha.service:
    packages: "{{ __balancer_packages }}"
    users: "{{ ['keepalived_script'] if balancer_virtual_ip else [] }}"
    directories: "{{ __balancer_acme_directories if __balancer_acme else {} }}"
    files: >-
      {{ __balancer_haproxy_files | combine(__balancer_keepalived_files if balancer_virtual_ip else {},
      __balancer_acme_haproxy_files if __balancer_acme else {}, {} if balancer_certificate else __balancer_renewal_files) }}
    obsolete: "{{ [] if __balancer_acme else [__balancer_acme_settings, __balancer_acme_state] }}"
    stopped: >-
      {{ ([] if __balancer_acme else ['nebula-acme.service']) + (__balancer_renewal_units | list if balancer_certificate else []) }}
    validate:
      /etc/haproxy/haproxy.cfg: /usr/sbin/haproxy -c -q -f %s
      # With a check script configured, keepalived's config test signals its own process group, which must not include Ansible.
      /etc/keepalived/keepalived.conf: setsid --wait env --ignore-signal=TERM /usr/sbin/keepalived --config-test --use-file %s
    units: "{{ __balancer_units }}"
  register: __balancer_service
  tags: "{{ 'configure service' | nebula.ha.step_tags }}"

- name: End the role if nothing is left to reload or start
  ansible.builtin.meta: end_role
  when: not (__balancer_turns or __balancer_is_new or __balancer_acme)
  tags: "{{ 'configure service' | nebula.ha.step_tags }}"

# A reload keeps existing connections in the old HAProxy process. The holder of the virtual IP goes last, once the others are serving.
- name: Reload the load balancers one at a time
  ansible.builtin.include_role:
    name: nebula.ha.rolling_restart
    apply:
      # ansible-core 2.22 fails on a template that returns a list here.
      tags: [service, "{{ 'configure service' | nebula.ha.step_tags | first }}"]
  vars:
    rolling_restart_turns: "{{ __balancer_turns }}"
    rolling_restart_last: [ip, -oneline, "-4", address, show, to, "{{ balancer_user_address }}"]
    rolling_restart_url: "http://127.0.0.1:{{ balancer_stats_port }}/alive"
  when: __balancer_turns | length > 0
  tags: [service, "{{ 'configure' | nebula.ha.step_tags }}"]

- name: Bring a new load balancer into service
  ansible.builtin.include_tasks:
    file: first_start.yml
    apply:
      tags: [configure, service]
  when: __balancer_is_new and not __balancer_defers_start
  tags: [configure, service]

- name: Install and start the certificate renewal
  nebula.ha.service:
    packages: [lego, openssl, ca-certificates]
    directories: "{{ {__balancer_acme_settings: {'mode': '0700'}} }}"
    files: "{{ __balancer_acme_files }}"
    secret_files: "{{ {__balancer_acme_settings ~ '/config.json': lookup('nebula.ha.template', 'acme.json.j2')} }}"
    units:
      nebula-acme.service:
        at_once: true
        restart: "{{ __balancer_acme_files.keys() | list + [__balancer_acme_settings ~ '/config.json'] }}"
  when: __balancer_acme | length > 0
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
