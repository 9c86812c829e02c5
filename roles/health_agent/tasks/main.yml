---
- name: Install and start the health agent
  nebula.ha.service:
    packages: "{{ health_agent_packages }}"
    users: ["{{ __health_agent_user }}"]
    files: "{{ __health_agent_files }}"
    obsolete:
      - "{{ __health_agent_directory }}/health_agent"
    units: "{{ __health_agent_units }}"
    stopped: [nebula-fence.path]
  register: __health_agent_service
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

# The peers' agents confirm the leader, so agents restart one at a time, with the leader's last, and only while all are present.
- name: Restart the health agents one at a time
  ansible.builtin.include_role:
    name: nebula.ha.rolling_restart
    apply:
      tags: [service]
  vars:
    rolling_restart_turns: "{{ __health_agent_turns }}"
    rolling_restart_last: [cat, "{{ __health_agent_leader_marker }}"]
    # The agent responds once it has polled oned and its peers.
    rolling_restart_url: "http://{{ health_agent_address }}:{{ health_agent_port }}/status"
  when: __health_agent_turns | length > 0 and __one_absent_frontends | length == 0
  tags: [service]
