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
      redirect: nebula.ha._system.apt_errors
    apt_question:
      redirect: nebula.ha._system.apt_query
    backup.location:
      redirect: nebula.ha._backup.location
    backup.schedule:
      redirect: nebula.ha._backup.schedule
    ceph.client:
      redirect: nebula.ha._ceph.client
    ceph.cluster:
      redirect: nebula.ha._ceph.cluster
    ceph.devices:
      redirect: nebula.ha._ceph.devices
    ceph.disks:
      redirect: nebula.ha._ceph.disks
    ceph.identity:
      redirect: nebula.ha._ceph.identity
    ceph.label:
      redirect: nebula.ha._ceph.label
    ceph.layout:
      redirect: nebula.ha._ceph.layout
    ceph.monitor:
      redirect: nebula.ha._ceph.monitor
    ceph.state:
      redirect: nebula.ha._ceph.state
    cloud.checks.backup:
      redirect: nebula.ha._health.checks.backup
    cloud.checks.balancer:
      redirect: nebula.ha._health.checks.balancer
    cloud.checks.bmc:
      redirect: nebula.ha._health.checks.bmc_access
    cloud.checks.cache:
      redirect: nebula.ha._health.checks.cache
    cloud.checks.ceph:
      redirect: nebula.ha._health.checks.ceph
    cloud.checks.ceph_cluster:
      redirect: nebula.ha._health.checks.ceph_cluster
    cloud.checks.certificate:
      redirect: nebula.ha._health.checks.certificate
    cloud.checks.frontend:
      redirect: nebula.ha._health.checks.frontend
    cloud.checks.host:
      redirect: nebula.ha._health.checks.host
    cloud.checks.machine:
      redirect: nebula.ha._health.checks.host
    cloud.checks.monitoring:
      redirect: nebula.ha._health.checks.monitoring
    cloud.checks.node:
      redirect: nebula.ha._health.checks.node
    cloud.checks.share:
      redirect: nebula.ha._health.checks.storage
    cloud.checks.storage:
      redirect: nebula.ha._health.checks.storage
    cloud.checks.vms:
      redirect: nebula.ha._health.checks.vms
    cloud.checks.web:
      redirect: nebula.ha._health.checks.web
    cloud.checks.zone:
      redirect: nebula.ha._health.checks.zone
    cloud.diagram:
      redirect: nebula.ha._health.reports.diagram
    cloud.evaluation:
      redirect: nebula.ha._health.cloud_evaluation
    cloud.grouping:
      redirect: nebula.ha._health.reports.grouping
    cloud.judge:
      redirect: nebula.ha._health.cloud_evaluation
    cloud.looks:
      redirect: nebula.ha._health.probes
    cloud.model:
      redirect: nebula.ha._health.model
    cloud.options:
      redirect: nebula.ha._health.options
    cloud.page:
      redirect: nebula.ha._health.reports.page
    cloud.picture:
      redirect: nebula.ha._health.reports.diagram
    cloud.probes:
      redirect: nebula.ha._health.probes
    cloud.report:
      redirect: nebula.ha._health.reports.terminal
    cloud.view:
      redirect: nebula.ha._health.cloud_view
    connection:
      redirect: nebula.ha._api.connection
    credentials:
      redirect: nebula.ha._opennebula.credentials
    database.divergence:
      redirect: nebula.ha._database.divergence
    database.log_table:
      redirect: nebula.ha._database.log_table
    database.mariadb:
      redirect: nebula.ha._database.mariadb
    database.peer:
      redirect: nebula.ha._database.peer
    declarations.attributes:
      redirect: nebula.ha._resources.attributes
    declarations.networks:
      redirect: nebula.ha._resources.networks
    declarations.ranges:
      redirect: nebula.ha._resources.address_ranges
    declarations.reader:
      redirect: nebula.ha._resources.reader
    declarations.redaction:
      redirect: nebula.ha._resources.secret_attributes
    declarations.values:
      redirect: nebula.ha._resources.values
    declarations.vm_groups:
      redirect: nebula.ha._resources.vm_group_reader
    divergence:
      redirect: nebula.ha._database.divergence
    dpkg:
      redirect: nebula.ha._system.dpkg
    errors:
      redirect: nebula.ha._inventory.errors
    frontends.member:
      redirect: nebula.ha._raft.member
    host_network.declaration:
      redirect: nebula.ha._host_network.declaration
    host_network.ifupdown:
      redirect: nebula.ha._host_network.ifupdown
    host_network.layout:
      redirect: nebula.ha._host_network.layout
    host_network.links:
      redirect: nebula.ha._host_network.links
    host_network.networkd:
      redirect: nebula.ha._host_network.networkd
    host_network.plan:
      redirect: nebula.ha._host_network.plan
    log_table:
      redirect: nebula.ha._database.log_table
    machine_facts:
      redirect: nebula.ha._system.facts
    mariadb:
      redirect: nebula.ha._database.mariadb
    monitoring.alertmanager:
      redirect: nebula.ha._monitoring.alertmanager
    monitoring.config:
      redirect: nebula.ha._monitoring.config
    monitoring.settings:
      redirect: nebula.ha._monitoring.settings
    moved:
      redirect: nebula.ha._raft.endpoints
    network.ports:
      redirect: nebula.ha._network.ports
    oned_conf:
      redirect: nebula.ha._opennebula.oned_conf
    opennebula.connection:
      redirect: nebula.ha._api.connection
    opennebula.credentials:
      redirect: nebula.ha._opennebula.credentials
    opennebula.oned_conf:
      redirect: nebula.ha._opennebula.oned_conf
    opennebula.rebalancing:
      redirect: nebula.ha._opennebula.rebalancing
    opennebula.releases:
      redirect: nebula.ha._opennebula.releases
    opennebula.resources:
      redirect: nebula.ha._resources.comparison
    opennebula.series:
      redirect: nebula.ha._opennebula.series
    opennebula.service_conf:
      redirect: nebula.ha._opennebula.service_conf
    opennebula.vm_groups:
      redirect: nebula.ha._resources.vm_group_plan
    opennebula.workarounds:
      redirect: nebula.ha._opennebula.workarounds
    peer:
      redirect: nebula.ha._database.peer
    ports:
      redirect: nebula.ha._network.ports
    preflight.packet_filter:
      redirect: nebula.ha._network.packet_filter
    preflight.redaction:
      redirect: nebula.ha._inventory.redaction
    raft.endpoints:
      redirect: nebula.ha._raft.endpoints
    raft.survivor:
      redirect: nebula.ha._raft.survivor
    reading:
      redirect: nebula.ha._inventory.variables
    releases:
      redirect: nebula.ha._opennebula.releases
    report:
      redirect: nebula.ha._health.reports.terminal
    resources:
      redirect: nebula.ha._resources.comparison
    series:
      redirect: nebula.ha._opennebula.series
    service_conf:
      redirect: nebula.ha._opennebula.service_conf
    survivor:
      redirect: nebula.ha._raft.survivor
    system.apt_errors:
      redirect: nebula.ha._system.apt_errors
    system.apt_query:
      redirect: nebula.ha._system.apt_query
    system.dpkg:
      redirect: nebula.ha._system.dpkg
    system.facts:
      redirect: nebula.ha._system.facts
    system.journal:
      redirect: nebula.ha._system.journal
    system.mounts:
      redirect: nebula.ha._system.mounts
    system.ping:
      redirect: nebula.ha._system.ping
    system.service_policy:
      redirect: nebula.ha._system.service_policy
    system.shared_storage:
      redirect: nebula.ha._system.shared_storage
    system.systemd:
      redirect: nebula.ha._system.systemd
    system.text_file:
      redirect: nebula.ha._system.text_file
    text_file:
      redirect: nebula.ha._system.text_file
    unfit:
      redirect: nebula.ha._inventory.errors
    unit:
      redirect: nebula.ha._system.systemd
    variables:
      redirect: nebula.ha._inventory.variables
    workarounds:
      redirect: nebula.ha._opennebula.workarounds
    zone.blocklist:
      redirect: nebula.ha._fencing.ceph_blocklist
    zone.bmc:
      redirect: nebula.ha._fencing.bmc
    zone.checks:
      redirect: nebula.ha._health.zone_checks
    zone.client:
      redirect: nebula.ha._api.client
    zone.fence:
      redirect: nebula.ha._fencing.raft_peers
    zone.host_pool:
      redirect: nebula.ha._placement.host_pool
    zone.http_answer:
      redirect: nebula.ha._api.http_response
    zone.judge:
      redirect: nebula.ha._health.zone_evaluation
    zone.leadership:
      redirect: nebula.ha._raft.leadership
    zone.model:
      redirect: nebula.ha._api.model
    zone.paths:
      redirect: nebula.ha._opennebula.paths
    zone.placement:
      redirect: nebula.ha._placement.scheduler
    zone.problems:
      redirect: nebula.ha._health.problems
    zone.protection:
      redirect: nebula.ha._health.vm_protection
    zone.refusals:
      redirect: nebula.ha._api.call_errors
    zone.refused:
      redirect: nebula.ha._raft.rejected_records
    zone.requirements:
      redirect: nebula.ha._placement.requirements
    zone.tail:
      redirect: nebula.ha._raft.log_tail
    zone.view:
      redirect: nebula.ha._health.zone_view
    zone.vm_groups:
      redirect: nebula.ha._placement.affinity
    zone.vm_pool:
      redirect: nebula.ha._placement.vm_pool
    zone.vm_return:
      redirect: nebula.ha._placement.vm_return
    zone.writer:
      redirect: nebula.ha._api.writer
    zone.xml_names:
      redirect: nebula.ha._api.xml_names

import_redirection:
  ansible_collections.nebula.ha.plugins.module_utils.apt_lock:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.apt_errors
  ansible_collections.nebula.ha.plugins.module_utils.apt_question:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.apt_query
  ansible_collections.nebula.ha.plugins.module_utils.backup.location:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._backup.location
  ansible_collections.nebula.ha.plugins.module_utils.backup.schedule:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._backup.schedule
  ansible_collections.nebula.ha.plugins.module_utils.bootstrap:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._raft.planner
  ansible_collections.nebula.ha.plugins.module_utils.ceph.client:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._ceph.client
  ansible_collections.nebula.ha.plugins.module_utils.ceph.cluster:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._ceph.cluster
  ansible_collections.nebula.ha.plugins.module_utils.ceph.devices:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._ceph.devices
  ansible_collections.nebula.ha.plugins.module_utils.ceph.disks:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._ceph.disks
  ansible_collections.nebula.ha.plugins.module_utils.ceph.identity:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._ceph.identity
  ansible_collections.nebula.ha.plugins.module_utils.ceph.label:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._ceph.label
  ansible_collections.nebula.ha.plugins.module_utils.ceph.layout:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._ceph.layout
  ansible_collections.nebula.ha.plugins.module_utils.ceph.monitor:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._ceph.monitor
  ansible_collections.nebula.ha.plugins.module_utils.ceph.state:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._ceph.state
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.backup:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.backup
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.balancer:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.balancer
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.bmc:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.bmc_access
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.cache:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.cache
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.ceph:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.ceph
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.ceph_cluster:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.ceph_cluster
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.certificate:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.certificate
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.frontend:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.frontend
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.host:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.host
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.machine:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.host
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.monitoring:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.monitoring
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.node:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.node
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.share:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.storage
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.storage:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.storage
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.vms:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.vms
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.web:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.web
  ansible_collections.nebula.ha.plugins.module_utils.cloud.checks.zone:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.checks.zone
  ansible_collections.nebula.ha.plugins.module_utils.cloud.diagram:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.reports.diagram
  ansible_collections.nebula.ha.plugins.module_utils.cloud.evaluation:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.cloud_evaluation
  ansible_collections.nebula.ha.plugins.module_utils.cloud.grouping:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.reports.grouping
  ansible_collections.nebula.ha.plugins.module_utils.cloud.judge:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.cloud_evaluation
  ansible_collections.nebula.ha.plugins.module_utils.cloud.looks:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.probes
  ansible_collections.nebula.ha.plugins.module_utils.cloud.model:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.model
  ansible_collections.nebula.ha.plugins.module_utils.cloud.next_steps:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._health.next_steps
  ansible_collections.nebula.ha.plugins.module_utils.cloud.options:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.options
  ansible_collections.nebula.ha.plugins.module_utils.cloud.page:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.reports.page
  ansible_collections.nebula.ha.plugins.module_utils.cloud.picture:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.reports.diagram
  ansible_collections.nebula.ha.plugins.module_utils.cloud.probes:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.probes
  ansible_collections.nebula.ha.plugins.module_utils.cloud.repairs:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._health.repairs
  ansible_collections.nebula.ha.plugins.module_utils.cloud.report:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.reports.terminal
  ansible_collections.nebula.ha.plugins.module_utils.cloud.view:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.cloud_view
  ansible_collections.nebula.ha.plugins.module_utils.connection:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._api.connection
  ansible_collections.nebula.ha.plugins.module_utils.credentials:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.credentials
  ansible_collections.nebula.ha.plugins.module_utils.database.divergence:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._database.divergence
  ansible_collections.nebula.ha.plugins.module_utils.database.log_table:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._database.log_table
  ansible_collections.nebula.ha.plugins.module_utils.database.mariadb:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._database.mariadb
  ansible_collections.nebula.ha.plugins.module_utils.database.peer:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._database.peer
  ansible_collections.nebula.ha.plugins.module_utils.declarations.attributes:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._resources.attributes
  ansible_collections.nebula.ha.plugins.module_utils.declarations.networks:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._resources.networks
  ansible_collections.nebula.ha.plugins.module_utils.declarations.ranges:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._resources.address_ranges
  ansible_collections.nebula.ha.plugins.module_utils.declarations.reader:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._resources.reader
  ansible_collections.nebula.ha.plugins.module_utils.declarations.redaction:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._resources.secret_attributes
  ansible_collections.nebula.ha.plugins.module_utils.declarations.values:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._resources.values
  ansible_collections.nebula.ha.plugins.module_utils.declarations.vm_groups:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._resources.vm_group_reader
  ansible_collections.nebula.ha.plugins.module_utils.divergence:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._database.divergence
  ansible_collections.nebula.ha.plugins.module_utils.dpkg:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.dpkg
  ansible_collections.nebula.ha.plugins.module_utils.errors:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._inventory.errors
  ansible_collections.nebula.ha.plugins.module_utils.firewall:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._network.firewall
  ansible_collections.nebula.ha.plugins.module_utils.frontends.member:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._raft.member
  ansible_collections.nebula.ha.plugins.module_utils.frontends.needs:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._raft.needs
  ansible_collections.nebula.ha.plugins.module_utils.frontends.planner:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._raft.planner
  ansible_collections.nebula.ha.plugins.module_utils.frontends.recovery:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._raft.recovery
  ansible_collections.nebula.ha.plugins.module_utils.frontends.steps:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._raft.steps
  ansible_collections.nebula.ha.plugins.module_utils.host_network.declaration:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._host_network.declaration
  ansible_collections.nebula.ha.plugins.module_utils.host_network.ifupdown:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._host_network.ifupdown
  ansible_collections.nebula.ha.plugins.module_utils.host_network.layout:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._host_network.layout
  ansible_collections.nebula.ha.plugins.module_utils.host_network.links:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._host_network.links
  ansible_collections.nebula.ha.plugins.module_utils.host_network.networkd:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._host_network.networkd
  ansible_collections.nebula.ha.plugins.module_utils.host_network.plan:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._host_network.plan
  ansible_collections.nebula.ha.plugins.module_utils.log_table:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._database.log_table
  ansible_collections.nebula.ha.plugins.module_utils.machine_facts:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.facts
  ansible_collections.nebula.ha.plugins.module_utils.mariadb:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._database.mariadb
  ansible_collections.nebula.ha.plugins.module_utils.monitoring.alertmanager:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._monitoring.alertmanager
  ansible_collections.nebula.ha.plugins.module_utils.monitoring.config:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._monitoring.config
  ansible_collections.nebula.ha.plugins.module_utils.monitoring.settings:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._monitoring.settings
  ansible_collections.nebula.ha.plugins.module_utils.moved:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._raft.endpoints
  ansible_collections.nebula.ha.plugins.module_utils.network.dedicated:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._network.dedicated
  ansible_collections.nebula.ha.plugins.module_utils.network.firewall:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._network.firewall
  ansible_collections.nebula.ha.plugins.module_utils.network.ports:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._network.ports
  ansible_collections.nebula.ha.plugins.module_utils.next_steps:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._health.next_steps
  ansible_collections.nebula.ha.plugins.module_utils.oned_conf:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.oned_conf
  ansible_collections.nebula.ha.plugins.module_utils.opennebula.connection:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._api.connection
  ansible_collections.nebula.ha.plugins.module_utils.opennebula.credentials:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.credentials
  ansible_collections.nebula.ha.plugins.module_utils.opennebula.oned_conf:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.oned_conf
  ansible_collections.nebula.ha.plugins.module_utils.opennebula.rebalancing:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.rebalancing
  ansible_collections.nebula.ha.plugins.module_utils.opennebula.releases:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases
  ansible_collections.nebula.ha.plugins.module_utils.opennebula.resources:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._resources.comparison
  ansible_collections.nebula.ha.plugins.module_utils.opennebula.series:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.series
  ansible_collections.nebula.ha.plugins.module_utils.opennebula.service_conf:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.service_conf
  ansible_collections.nebula.ha.plugins.module_utils.opennebula.vm_groups:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._resources.vm_group_plan
  ansible_collections.nebula.ha.plugins.module_utils.opennebula.workarounds:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.workarounds
  ansible_collections.nebula.ha.plugins.module_utils.peer:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._database.peer
  ansible_collections.nebula.ha.plugins.module_utils.ports:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._network.ports
  ansible_collections.nebula.ha.plugins.module_utils.preflight.addresses:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.addresses
  ansible_collections.nebula.ha.plugins.module_utils.preflight.backup:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.backup
  ansible_collections.nebula.ha.plugins.module_utils.preflight.bmc:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.bmc_settings
  ansible_collections.nebula.ha.plugins.module_utils.preflight.ceph:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.ceph
  ansible_collections.nebula.ha.plugins.module_utils.preflight.certificate:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.certificate
  ansible_collections.nebula.ha.plugins.module_utils.preflight.cloud:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.cloud
  ansible_collections.nebula.ha.plugins.module_utils.preflight.dedicated:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.dedicated_networks
  ansible_collections.nebula.ha.plugins.module_utils.preflight.fault:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings
  ansible_collections.nebula.ha.plugins.module_utils.preflight.findings:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.findings
  ansible_collections.nebula.ha.plugins.module_utils.preflight.host_network:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.host_network
  ansible_collections.nebula.ha.plugins.module_utils.preflight.hosts:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.hosts
  ansible_collections.nebula.ha.plugins.module_utils.preflight.inventory:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.inventory
  ansible_collections.nebula.ha.plugins.module_utils.preflight.limit:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.limit
  ansible_collections.nebula.ha.plugins.module_utils.preflight.machines:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.hosts
  ansible_collections.nebula.ha.plugins.module_utils.preflight.monitoring:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.monitoring
  ansible_collections.nebula.ha.plugins.module_utils.preflight.name_lists:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.name_lists
  ansible_collections.nebula.ha.plugins.module_utils.preflight.other_firewall:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.other_firewall
  ansible_collections.nebula.ha.plugins.module_utils.preflight.packet_filter:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._network.packet_filter
  ansible_collections.nebula.ha.plugins.module_utils.preflight.pem:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.pem
  ansible_collections.nebula.ha.plugins.module_utils.preflight.ranges:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.ranges
  ansible_collections.nebula.ha.plugins.module_utils.preflight.rebalancing:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.rebalancing
  ansible_collections.nebula.ha.plugins.module_utils.preflight.redaction:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._inventory.redaction
  ansible_collections.nebula.ha.plugins.module_utils.preflight.releases:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.releases
  ansible_collections.nebula.ha.plugins.module_utils.preflight.removal:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.removal
  ansible_collections.nebula.ha.plugins.module_utils.preflight.resources:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.resources
  ansible_collections.nebula.ha.plugins.module_utils.preflight.spelling:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.spelling
  ansible_collections.nebula.ha.plugins.module_utils.preflight.timers:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.timers
  ansible_collections.nebula.ha.plugins.module_utils.preflight.vm_groups:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.vm_groups
  ansible_collections.nebula.ha.plugins.module_utils.preflight.watchdog:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._preflight.watchdog
  ansible_collections.nebula.ha.plugins.module_utils.raft.endpoints:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._raft.endpoints
  ansible_collections.nebula.ha.plugins.module_utils.raft.survivor:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._raft.survivor
  ansible_collections.nebula.ha.plugins.module_utils.raft.timing:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._raft.timing
  ansible_collections.nebula.ha.plugins.module_utils.reading:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._inventory.variables
  ansible_collections.nebula.ha.plugins.module_utils.releases:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.releases
  ansible_collections.nebula.ha.plugins.module_utils.report:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.reports.terminal
  ansible_collections.nebula.ha.plugins.module_utils.resources:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._resources.comparison
  ansible_collections.nebula.ha.plugins.module_utils.series:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.series
  ansible_collections.nebula.ha.plugins.module_utils.service_conf:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.service_conf
  ansible_collections.nebula.ha.plugins.module_utils.survivor:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._raft.survivor
  ansible_collections.nebula.ha.plugins.module_utils.system.apt_errors:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.apt_errors
  ansible_collections.nebula.ha.plugins.module_utils.system.apt_query:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.apt_query
  ansible_collections.nebula.ha.plugins.module_utils.system.distributions:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._settings.distributions
  ansible_collections.nebula.ha.plugins.module_utils.system.dpkg:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.dpkg
  ansible_collections.nebula.ha.plugins.module_utils.system.facts:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.facts
  ansible_collections.nebula.ha.plugins.module_utils.system.journal:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.journal
  ansible_collections.nebula.ha.plugins.module_utils.system.mounts:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.mounts
  ansible_collections.nebula.ha.plugins.module_utils.system.ping:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.ping
  ansible_collections.nebula.ha.plugins.module_utils.system.service_policy:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.service_policy
  ansible_collections.nebula.ha.plugins.module_utils.system.shared_storage:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.shared_storage
  ansible_collections.nebula.ha.plugins.module_utils.system.systemd:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.systemd
  ansible_collections.nebula.ha.plugins.module_utils.system.text_file:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.text_file
  ansible_collections.nebula.ha.plugins.module_utils.text_file:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.text_file
  ansible_collections.nebula.ha.plugins.module_utils.timing:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._raft.timing
  ansible_collections.nebula.ha.plugins.module_utils.unfit:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._inventory.errors
  ansible_collections.nebula.ha.plugins.module_utils.unit:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._system.systemd
  ansible_collections.nebula.ha.plugins.module_utils.variables:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._inventory.variables
  ansible_collections.nebula.ha.plugins.module_utils.workarounds:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.workarounds
  ansible_collections.nebula.ha.plugins.module_utils.zone.blocklist:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._fencing.ceph_blocklist
  ansible_collections.nebula.ha.plugins.module_utils.zone.bmc:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._fencing.bmc
  ansible_collections.nebula.ha.plugins.module_utils.zone.checks:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.zone_checks
  ansible_collections.nebula.ha.plugins.module_utils.zone.client:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._api.client
  ansible_collections.nebula.ha.plugins.module_utils.zone.fence:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._fencing.raft_peers
  ansible_collections.nebula.ha.plugins.module_utils.zone.host_pool:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._placement.host_pool
  ansible_collections.nebula.ha.plugins.module_utils.zone.http_answer:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._api.http_response
  ansible_collections.nebula.ha.plugins.module_utils.zone.judge:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.zone_evaluation
  ansible_collections.nebula.ha.plugins.module_utils.zone.leadership:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._raft.leadership
  ansible_collections.nebula.ha.plugins.module_utils.zone.model:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._api.model
  ansible_collections.nebula.ha.plugins.module_utils.zone.paths:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._opennebula.paths
  ansible_collections.nebula.ha.plugins.module_utils.zone.placement:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._placement.scheduler
  ansible_collections.nebula.ha.plugins.module_utils.zone.problems:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.problems
  ansible_collections.nebula.ha.plugins.module_utils.zone.protection:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.vm_protection
  ansible_collections.nebula.ha.plugins.module_utils.zone.refusals:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._api.call_errors
  ansible_collections.nebula.ha.plugins.module_utils.zone.refused:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._raft.rejected_records
  ansible_collections.nebula.ha.plugins.module_utils.zone.requirements:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._placement.requirements
  ansible_collections.nebula.ha.plugins.module_utils.zone.tail:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._raft.log_tail
  ansible_collections.nebula.ha.plugins.module_utils.zone.view:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._health.zone_view
  ansible_collections.nebula.ha.plugins.module_utils.zone.vm_groups:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._placement.affinity
  ansible_collections.nebula.ha.plugins.module_utils.zone.vm_pool:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._placement.vm_pool
  ansible_collections.nebula.ha.plugins.module_utils.zone.vm_return:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._placement.vm_return
  ansible_collections.nebula.ha.plugins.module_utils.zone.writer:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._api.writer
  ansible_collections.nebula.ha.plugins.module_utils.zone.xml_names:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._api.xml_names
  ansible_collections.nebula.ha.plugins.plugin_utils.leaving:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._settings.leaving_units
  ansible_collections.nebula.ha.plugins.plugin_utils.role_options:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_options
  ansible_collections.nebula.ha.plugins.plugin_utils.role_specs:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._settings.role_specs
  ansible_collections.nebula.ha.plugins.plugin_utils.settings:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._settings.cloud_variables
