---
- name: Install and start memcached
  nebula.ha.service:
    packages: "{{ memcached_packages }}"
    files: "{{ __memcached_files }}"
    units:
      memcached:
        restart: "{{ __memcached_files.keys() | list }}"
  register: __memcached_service
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

# The web hosts fail over to another cache during each restart.
- name: Restart memcached on one cache at a time
  ansible.builtin.include_role:
    name: nebula.ha.rolling_restart
    apply:
      # ansible-core 2.22 fails on a template that returns a list here.
      tags: [service, "{{ 'configure service' | nebula.ha.step_tags | first }}"]
  vars:
    rolling_restart_turns: "{{ __memcached_turns }}"
    rolling_restart_address: "{{ memcached_address }}"
    rolling_restart_port: "{{ memcached_port }}"
  when: __memcached_turns | length > 0
  tags: [service, "{{ 'configure' | nebula.ha.step_tags }}"]
