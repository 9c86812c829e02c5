---
requires_ansible: ">=2.19.0"

# module_defaults of group/nebula.ha.zone say once how to reach the zone.
action_groups:
  zone:
    - cpu_model
    - datastore
    - evacuation
    - host
    - rebalancing
    - resources
    - zone_health
    - zone_info
    - zone_log
    - zone_member
    - zone_name
    - zone_password
    - zone_server

# Former import paths. Each needs both entries: Ansible reads plugin_routing when it packs a module for a host,
# and import_redirection when a plugin is imported on the controller.
plugin_routing:
  module_utils:
    apt_lock:
      redirect: nebula.ha.system.apt_errors
    apt_question:
      redirect: nebula.ha.system.apt_query
    bootstrap:
      redirect: nebula.ha.frontends.planner
    cloud.checks.machine:
      redirect: nebula.ha.cloud.checks.host
    cloud.checks.share:
      redirect: nebula.ha.cloud.checks.storage
    cloud.judge:
      redirect: nebula.ha.cloud.evaluation
    cloud.looks:
      redirect: nebula.ha.cloud.probes
    cloud.picture:
      redirect: nebula.ha.cloud.diagram
    connection:
      redirect: nebula.ha.opennebula.connection
    credentials:
      redirect: nebula.ha.opennebula.credentials
    divergence:
      redirect: nebula.ha.database.divergence
    dpkg:
      redirect: nebula.ha.system.dpkg
    firewall:
      redirect: nebula.ha.network.firewall
    log_table:
      redirect: nebula.ha.database.log_table
    machine_facts:
      redirect: nebula.ha.system.facts
    mariadb:
      redirect: nebula.ha.database.mariadb
    moved:
      redirect: nebula.ha.raft.endpoints
    next_steps:
      redirect: nebula.ha.cloud.next_steps
    oned_conf:
      redirect: nebula.ha.opennebula.oned_conf
    peer:
      redirect: nebula.ha.database.peer
    ports:
      redirect: nebula.ha.network.ports
    preflight.fault:
      redirect: nebula.ha.preflight.findings
    preflight.machines:
      redirect: nebula.ha.preflight.hosts
    reading:
      redirect: nebula.ha.variables
    releases:
      redirect: nebula.ha.opennebula.releases
    report:
      redirect: nebula.ha.cloud.report
    resources:
      redirect: nebula.ha.opennebula.resources
    series:
      redirect: nebula.ha.opennebula.series
    service_conf:
      redirect: nebula.ha.opennebula.service_conf
    survivor:
      redirect: nebula.ha.raft.survivor
    text_file:
      redirect: nebula.ha.system.text_file
    timing:
      redirect: nebula.ha.raft.timing
    unfit:
      redirect: nebula.ha.errors
    unit:
      redirect: nebula.ha.system.systemd
    workarounds:
      redirect: nebula.ha.opennebula.workarounds

import_redirection:
  ansible_collections.nebula.ha.plugins.module_utils.apt_lock:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.system.apt_errors
  ansible_collections.nebula.ha.plugins.module_utils.apt_question:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.system.apt_query
  ansible_collections.nebula.ha.plugins.module_utils.bootstrap:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.frontends.planner
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.machine:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.host
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.share:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.storage
  ansible_collections.nebula.ha.plugins.module_utils.cloud.judge:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.cloud.evaluation
  ansible_collections.nebula.ha.plugins.module_utils.cloud.looks:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.cloud.probes
  ansible_collections.nebula.ha.plugins.module_utils.cloud.picture:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.cloud.diagram
  ansible_collections.nebula.ha.plugins.module_utils.connection:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.opennebula.connection
  ansible_collections.nebula.ha.plugins.module_utils.credentials:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.opennebula.credentials
  ansible_collections.nebula.ha.plugins.module_utils.divergence:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.database.divergence
  ansible_collections.nebula.ha.plugins.module_utils.dpkg:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.system.dpkg
  ansible_collections.nebula.ha.plugins.module_utils.firewall:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.network.firewall
  ansible_collections.nebula.ha.plugins.module_utils.log_table:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.database.log_table
  ansible_collections.nebula.ha.plugins.module_utils.machine_facts:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.system.facts
  ansible_collections.nebula.ha.plugins.module_utils.mariadb:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.database.mariadb
  ansible_collections.nebula.ha.plugins.module_utils.moved:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.raft.endpoints
  ansible_collections.nebula.ha.plugins.module_utils.next_steps:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.cloud.next_steps
  ansible_collections.nebula.ha.plugins.module_utils.oned_conf:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.opennebula.oned_conf
  ansible_collections.nebula.ha.plugins.module_utils.peer:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.database.peer
  ansible_collections.nebula.ha.plugins.module_utils.ports:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.network.ports
  ansible_collections.nebula.ha.plugins.module_utils.preflight.fault:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.preflight.findings
  ansible_collections.nebula.ha.plugins.module_utils.preflight.machines:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.preflight.hosts
  ansible_collections.nebula.ha.plugins.module_utils.reading:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.variables
  ansible_collections.nebula.ha.plugins.module_utils.releases:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.opennebula.releases
  ansible_collections.nebula.ha.plugins.module_utils.report:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.cloud.report
  ansible_collections.nebula.ha.plugins.module_utils.resources:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.opennebula.resources
  ansible_collections.nebula.ha.plugins.module_utils.series:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.opennebula.series
  ansible_collections.nebula.ha.plugins.module_utils.service_conf:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.opennebula.service_conf
  ansible_collections.nebula.ha.plugins.module_utils.survivor:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.raft.survivor
  ansible_collections.nebula.ha.plugins.module_utils.text_file:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.system.text_file
  ansible_collections.nebula.ha.plugins.module_utils.timing:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.raft.timing
  ansible_collections.nebula.ha.plugins.module_utils.unfit:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.errors
  ansible_collections.nebula.ha.plugins.module_utils.unit:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.system.systemd
  ansible_collections.nebula.ha.plugins.module_utils.workarounds:
    redirect: ansible_collections.nebula.ha.plugins.module_utils.opennebula.workarounds
