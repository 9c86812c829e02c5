---
- name: Upgrade FireEdge to the declared release
  ansible.builtin.include_role:
    name: nebula.ha.repository
    tasks_from: upgrade.yml
    apply:
      tags: [install]
  when: ansible_facts['packages_outdated'] | default([]) | length > 0
  tags: [install]

# Included, not imported: a skipped task still resolves the host that it delegates to.
- name: Copy FireEdge's credentials from a front-end
  ansible.builtin.include_role:
    name: nebula.ha.web
    tasks_from: credentials.yml
    apply:
      tags: [configure]
  vars:
    __web_servers: "{{ fireedge_servers }}"
    __web_credentials: [.one/sunstone_auth]
  when:
    - ansible_play_hosts | difference(__fireedge_frontends) | length > 0
    # In check mode, the oneadmin user may not exist yet.
    - not ansible_check_mode or 'opennebula-common' in ansible_facts['packages'] | default({})
  tags: [configure]

- name: Install and start FireEdge
  nebula.ha.service:
    packages: "{{ fireedge_packages }}"
    # Otherwise the packages would start oned on a host that is not a front-end, and FireEdge before it is configured.
    policy_rc_d: 101
    files: "{{ __fireedge_script_files | combine(__fireedge_files) }}"
    settings:
      /etc/one/fireedge-server.conf:
        settings: "{{ __fireedge_settings }}"
      /etc/one/fireedge/sunstone/sunstone-server.conf:
        settings:
          tmpdir: "{{ __fireedge_uploads }}"
    units:
      opennebula-guacd:
        restart: [/etc/systemd/system/opennebula-guacd.service.d/nebula-ha.conf, /var/lib/dpkg/info/opennebula-guacd.list]
      opennebula-fireedge:
        restart: "{{ __fireedge_startup_files }}"
    stopped: >-
      {{ [] if inventory_hostname in __fireedge_frontends else ['opennebula', 'opennebula-hem', 'opennebula-showback.timer'] }}
  register: __fireedge_service
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

# Wait for an HTTP response, because systemd can report FireEdge as active while it does not serve requests.
- name: Restart FireEdge on one web host at a time
  ansible.builtin.include_role:
    name: nebula.ha.rolling_restart
    apply:
      tags: [service]
  vars:
    rolling_restart_turns: "{{ __fireedge_turns }}"
    rolling_restart_url: "http://{{ fireedge_address }}:{{ fireedge_port }}/"
    rolling_restart_timeout_s: "{{ fireedge_start_timeout_s }}"
  when: __fireedge_turns | length > 0
  tags: [service]
