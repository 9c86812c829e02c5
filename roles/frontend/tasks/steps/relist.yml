---
# The health agents and the health gates know the servers by address. Both forms reach the same servers, so none has to stop.
- name: Replace the servers' host names by their addresses
  nebula.ha.zone_relist:
    endpoints: "{{ step.endpoints }}"
    wait: "{{ frontend_health_timeout_s }}"
