---
requires_ansible: ">=2.19.0"

# module_defaults of group/nebula.ha.zone say once how to reach the zone.
action_groups:
  zone:
    - cpu_model
    - datastore
    - evacuation
    - host
    - host_names
    - leader_operations
    - maintenance_record
    - node_upgrade_info
    - rebalancing
    - resources
    - server_password
    - upgrade_trial
    - zone_health
    - zone_info
    - zone_isolation
    - zone_log
    - zone_member
    - zone_name
    - zone_password
    - zone_relist
    - zone_server
