---
# Called by the frontend role when the servers' addresses have changed.
- name: Write the health agent's program, settings and units
  nebula.ha.service:
    files: "{{ __health_agent_files }}"
