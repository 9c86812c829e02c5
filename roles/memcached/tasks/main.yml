---
- name: Install and start memcached
  nebula.ha.service:
    packages: "{{ memcached_packages }}"
    files: "{{ __memcached_files }}"
    units:
      memcached:
        restart: "{{ __memcached_files.keys() | list }}"
  register: __memcached_service
  tags: ["{{ ['install', 'configure', 'service'] | difference(ansible_skip_tags) }}"]

# The web hosts fail over to another cache during each restart.
- name: Restart memcached on one cache at a time
  ansible.builtin.include_role:
    name: nebula.ha.rolling_restart
    apply:
      tags: [service, "{{ 'service' if 'configure' in ansible_skip_tags else 'configure' }}"]
  vars:
    rolling_restart_turns: "{{ __memcached_turns }}"
    rolling_restart_address: "{{ memcached_address }}"
    rolling_restart_port: "{{ memcached_port }}"
  when: __memcached_turns | length > 0
  tags: [service, "{{ ['configure'] | difference(ansible_skip_tags) }}"]
