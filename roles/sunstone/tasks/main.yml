---
- name: Upgrade Sunstone to the declared release
  ansible.builtin.include_role:
    name: nebula.ha.repository
    tasks_from: upgrade.yml
    apply:
      tags: [install]
  when: ansible_facts['packages_outdated'] | default([]) | length > 0
  tags: [install]

# Included, not imported: a skipped task still resolves the host that it delegates to.
- name: Copy Sunstone's credentials from a front-end
  ansible.builtin.include_role:
    name: nebula.ha.web
    tasks_from: credentials.yml
    apply:
      tags: [configure]
  vars:
    __web_servers: "{{ sunstone_servers }}"
    __web_credentials: "{{ __sunstone_auth }}"
  when:
    - ansible_play_hosts | difference(__sunstone_frontends) | length > 0
    # In check mode, the oneadmin user may not exist yet.
    - not ansible_check_mode or 'opennebula-common' in ansible_facts['packages'] | default({})
  tags: [configure]

- name: Install and start Sunstone
  nebula.ha.service:
    packages: "{{ sunstone_packages }}"
    # Otherwise the packages would start oned on a host that is not a front-end.
    policy_rc_d: 101
    files: "{{ __sunstone_files }}"
    settings:
      /etc/one/sunstone-server.conf:
        settings: "{{ __sunstone_settings | combine(__sunstone_consoles if sunstone_console_port | string | length > 0 else {}) }}"
        items:
          routes: [nebula_uploads, nebula_consoles, nebula_checks, nebula_calls]
    units:
      opennebula-sunstone:
        restart: "{{ __sunstone_startup_files }}"
      opennebula-novnc:
        restart: [/etc/one/sunstone-server.conf]
    stopped: "{{ [] if inventory_hostname in __sunstone_frontends else ['opennebula', 'opennebula-scheduler', 'opennebula-hem'] }}"
  register: __sunstone_service
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

# Wait for an HTTP response, because systemd can report Sunstone as active while it does not serve requests.
- name: Restart Sunstone on one web host at a time
  ansible.builtin.include_role:
    name: nebula.ha.rolling_restart
    apply:
      tags: [service]
  vars:
    rolling_restart_turns: "{{ __sunstone_turns }}"
    rolling_restart_url: "http://{{ sunstone_address }}:{{ sunstone_port }}/"
    rolling_restart_timeout_s: "{{ sunstone_start_timeout_s }}"
  when: __sunstone_turns | length > 0
  tags: [service]
