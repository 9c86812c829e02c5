---
- name: Install and start the health agent
  nebula.ha.service:
    packages: "{{ health_agent_packages }}"
    users: ["{{ __health_agent_user }}"]
    files: "{{ __health_agent_texts }}"
    units: "{{ __health_agent_units }}"
    stopped: [nebula-fence.path]
  register: __health_agent_service
  tags: [install, configure, service]

# The peers' agents confirm the leader, so agents restart one at a time, with the leader's last.
- name: Restart the health agents one at a time
  ansible.builtin.include_role:
    name: nebula.ha.rolling_restart
    apply:
      tags: [service]
  vars:
    rolling_restart_turns: "{{ __health_agent_turns }}"
    rolling_restart_last: [cat, "{{ __health_agent_leads }}"]
    # The agent responds once it has polled oned and its peers.
    rolling_restart_url: "http://{{ health_agent_address }}:{{ health_agent_port }}/status"
  when: __health_agent_turns | length > 0
  tags: [service]

# The leader_services role removes zone/, which its own earlier releases import.
- name: Remove earlier versions of the health agent
  ansible.builtin.command: >-
    find {{ __health_agent_folder }} -mindepth 1 -maxdepth 1 -type d ! -name zone
    ! -path {{ __health_agent_code | first | dirname | dirname }} -print -exec rm -r {} +
  register: __health_agent_removed
  changed_when: __health_agent_removed.stdout | default('') | length > 0
  when:
    - not ansible_check_mode
    - __health_agent_service is succeeded
  tags: [install, configure, service]
