---
__health_agent_user: nebula-agent
__health_agent_directory: /usr/local/lib/nebula-ha/health-agent
__health_agent_config: /etc/nebula-ha/health-agent.json
__health_agent_unit: /etc/systemd/system/nebula-health-agent.service
__health_agent_leader_marker: /run/nebula-health-agent/leads
__health_agent_quorum_lost_marker: /run/nebula-health-agent/outlived
# The start guard's status file, in a root-owned directory because the guard runs as root.
__health_agent_guard_status: /run/nebula-guard/held
# A symlink to systemd's invocation ID for oned, which changes with every start.
__health_agent_oned_invocation: /run/systemd/units/invocation:opennebula.service
# The agent lists the peers to fence in this file, and a unit running as root blocks them.
__health_agent_fence: /run/nebula-health-agent/fence
__health_agent_guard: /etc/systemd/system/opennebula.service.d/nebula-guard.conf
# The dumps of a database that the start guard rebuilds.
__health_agent_rebuild: /var/backups/nebula-ha/rebuild
__health_agent_one_auth: /var/lib/one/.one/one_auth

# Creates the agent's database and its read grants on OpenNebula's database at every start of MariaDB.
__health_agent_database_unit: nebula-agent-database.service
__health_agent_grants: /etc/nebula-ha/health-agent.sql

# Units in start order. The path units run privileged actions when the agent writes their trigger files.
__health_agent_units: >-
  {{ {__health_agent_database_unit: {'restart': [__health_agent_grants]}, 'nebula-outlived-leader.path': {}}
  | combine({'nebula-fence.path': {}} if 'fence' | nebula.ha.works_around else {},
  {'nebula-health-agent': {'restart': __health_agent_startup_files}}) }}
__health_agent_turns: "{{ '__health_agent_service' | nebula.ha.turns }}"

__health_agent_code: >-
  {{ lookup('nebula.ha.program', 'health_agent', directory=__health_agent_directory,
  launchers={__health_agent_directory ~ '/__main__.py': 'cli'}) }}
# All files that the agent reads at startup, including oneadmin's password.
__health_agent_startup_files: >-
  {{ __health_agent_code | list + [__health_agent_config, __health_agent_unit, __health_agent_one_auth] }}

__health_agent_templates:
  health-agent.json.j2: "{{ __health_agent_config }}"
  nebula-health-agent.service.j2: "{{ __health_agent_unit }}"
  health-agent.sql.j2: "{{ __health_agent_grants }}"
  nebula-agent-database.service.j2: /etc/systemd/system/nebula-agent-database.service
  nebula-guard.conf.j2: "{{ __health_agent_guard }}"
  nebula-outlived-leader.service.j2: /etc/systemd/system/nebula-outlived-leader.service
  nebula-outlived-leader.path.j2: /etc/systemd/system/nebula-outlived-leader.path
  nebula-fence.service.j2: /etc/systemd/system/nebula-fence.service
  nebula-fence.path.j2: /etc/systemd/system/nebula-fence.path

# The contents of all files that the role writes, by path.
__health_agent_files: >-
  {{ dict(__health_agent_templates.values() | zip(query('nebula.ha.template', *__health_agent_templates)))
  | combine(__health_agent_code) }}
