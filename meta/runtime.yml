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
    - node_upgrade_info
    - rebalancing
    - resources
    - server_password
    - upgrade_trial
    - zone_health
    - zone_info
    - zone_log
    - zone_member
    - zone_name
    - zone_password
    - zone_relist
    - zone_server

# The import paths of earlier releases: see plugins/module_utils/_compat.
# Ansible reads plugin_routing when it packs a module for a host, and import_redirection on the controller.
plugin_routing:
  module_utils:
    # The first import of a former path loads _compat, which registers all of them.
    backup: {redirect: nebula.ha._compat.backup}
    _compat.backup: {redirect: nebula.ha._compat}
    ceph: {redirect: nebula.ha._compat.ceph}
    _compat.ceph: {redirect: nebula.ha._compat}
    cloud: {redirect: nebula.ha._compat.cloud}
    _compat.cloud: {redirect: nebula.ha._compat}
    database: {redirect: nebula.ha._compat.database}
    _compat.database: {redirect: nebula.ha._compat}
    declarations: {redirect: nebula.ha._compat.declarations}
    _compat.declarations: {redirect: nebula.ha._compat}
    errors: {redirect: nebula.ha._compat.errors}
    _compat.errors: {redirect: nebula.ha._inventory.errors}
    frontends: {redirect: nebula.ha._compat.frontends}
    _compat.frontends: {redirect: nebula.ha._compat}
    host_network: {redirect: nebula.ha._compat.host_network}
    _compat.host_network: {redirect: nebula.ha._compat}
    monitoring: {redirect: nebula.ha._compat.monitoring}
    _compat.monitoring: {redirect: nebula.ha._compat}
    network: {redirect: nebula.ha._compat.network}
    _compat.network: {redirect: nebula.ha._compat}
    opennebula: {redirect: nebula.ha._compat.opennebula}
    _compat.opennebula: {redirect: nebula.ha._compat}
    preflight: {redirect: nebula.ha._compat.preflight}
    _compat.preflight: {redirect: nebula.ha._compat}
    raft: {redirect: nebula.ha._compat.raft}
    _compat.raft: {redirect: nebula.ha._compat}
    system: {redirect: nebula.ha._compat.system}
    _compat.system: {redirect: nebula.ha._compat}
    variables: {redirect: nebula.ha._compat.variables}
    _compat.variables: {redirect: nebula.ha._inventory.variables}
    zone: {redirect: nebula.ha._compat.zone}
    _compat.zone: {redirect: nebula.ha._compat}
    apt_lock: {redirect: nebula.ha.system.apt_errors}
    apt_question: {redirect: nebula.ha.system.apt_query}
    bootstrap: {redirect: nebula.ha.frontends.planner}
    cloud.checks.machine: {redirect: nebula.ha.cloud.checks.host}
    cloud.checks.share: {redirect: nebula.ha.cloud.checks.storage}
    cloud.judge: {redirect: nebula.ha.cloud.evaluation}
    cloud.looks: {redirect: nebula.ha.cloud.probes}
    cloud.picture: {redirect: nebula.ha.cloud.diagram}
    connection: {redirect: nebula.ha.opennebula.connection}
    credentials: {redirect: nebula.ha.opennebula.credentials}
    divergence: {redirect: nebula.ha.database.divergence}
    dpkg: {redirect: nebula.ha.system.dpkg}
    firewall: {redirect: nebula.ha.network.firewall}
    log_table: {redirect: nebula.ha.database.log_table}
    machine_facts: {redirect: nebula.ha.system.facts}
    mariadb: {redirect: nebula.ha.database.mariadb}
    moved: {redirect: nebula.ha.raft.endpoints}
    next_steps: {redirect: nebula.ha.cloud.next_steps}
    oned_conf: {redirect: nebula.ha.opennebula.oned_conf}
    peer: {redirect: nebula.ha.database.peer}
    ports: {redirect: nebula.ha.network.ports}
    preflight.fault: {redirect: nebula.ha.preflight.findings}
    preflight.machines: {redirect: nebula.ha.preflight.hosts}
    reading: {redirect: nebula.ha.variables}
    releases: {redirect: nebula.ha.opennebula.releases}
    report: {redirect: nebula.ha.cloud.report}
    resources: {redirect: nebula.ha.opennebula.resources}
    series: {redirect: nebula.ha.opennebula.series}
    service_conf: {redirect: nebula.ha.opennebula.service_conf}
    survivor: {redirect: nebula.ha.raft.survivor}
    text_file: {redirect: nebula.ha.system.text_file}
    timing: {redirect: nebula.ha.raft.timing}
    unfit: {redirect: nebula.ha.errors}
    unit: {redirect: nebula.ha.system.systemd}
    workarounds: {redirect: nebula.ha.opennebula.workarounds}
    # The current file to pack for each former module.
    backup.location: {redirect: nebula.ha._backup.location}
    backup.schedule: {redirect: nebula.ha._backup.schedule}
    ceph.client: {redirect: nebula.ha._ceph.client}
    ceph.cluster: {redirect: nebula.ha._ceph.cluster}
    ceph.devices: {redirect: nebula.ha._ceph.devices}
    ceph.disks: {redirect: nebula.ha._ceph.disks}
    ceph.identity: {redirect: nebula.ha._ceph.identity}
    ceph.label: {redirect: nebula.ha._ceph.label}
    ceph.layout: {redirect: nebula.ha._ceph.layout}
    ceph.monitor: {redirect: nebula.ha._ceph.monitor}
    ceph.state: {redirect: nebula.ha._ceph.state}
    cloud.checks: {redirect: nebula.ha._health.checks}
    cloud.checks.backup: {redirect: nebula.ha._health.checks.backup}
    cloud.checks.balancer: {redirect: nebula.ha._health.checks.balancer}
    cloud.checks.bmc: {redirect: nebula.ha._health.checks.bmc_access}
    cloud.checks.cache: {redirect: nebula.ha._health.checks.cache}
    cloud.checks.ceph: {redirect: nebula.ha._health.checks.ceph}
    cloud.checks.ceph_cluster: {redirect: nebula.ha._health.checks.ceph_cluster}
    cloud.checks.certificate: {redirect: nebula.ha._health.checks.certificate}
    cloud.checks.frontend: {redirect: nebula.ha._health.checks.frontend}
    cloud.checks.host: {redirect: nebula.ha._health.checks.host}
    cloud.checks.monitoring: {redirect: nebula.ha._compat.removed_health}
    cloud.checks.node: {redirect: nebula.ha._health.checks.node}
    cloud.checks.storage: {redirect: nebula.ha._health.checks.storage}
    cloud.checks.vms: {redirect: nebula.ha._health.checks.vms}
    cloud.checks.web: {redirect: nebula.ha._health.checks.web}
    cloud.checks.zone: {redirect: nebula.ha._health.checks.zone}
    cloud.diagram: {redirect: nebula.ha._health.reports.diagram}
    cloud.evaluation: {redirect: nebula.ha._compat.removed_health}
    cloud.grouping: {redirect: nebula.ha._health.reports.grouping}
    cloud.model: {redirect: nebula.ha._health.model}
    cloud.next_steps: {redirect: nebula.ha._compat.plugin_utils._health.next_steps}
    cloud.options: {redirect: nebula.ha._health.options}
    cloud.page: {redirect: nebula.ha._health.reports.page}
    cloud.parse: {redirect: nebula.ha._compat.removed_health}
    cloud.probes: {redirect: nebula.ha._compat.removed_health}
    cloud.repairs: {redirect: nebula.ha._compat.plugin_utils._health.repairs}
    cloud.report: {redirect: nebula.ha._health.reports.terminal}
    cloud.view: {redirect: nebula.ha._health.cloud_view}
    database.divergence: {redirect: nebula.ha._database.divergence}
    database.log_table: {redirect: nebula.ha._database.log_table}
    database.mariadb: {redirect: nebula.ha._database.mariadb}
    database.peer: {redirect: nebula.ha._database.peer}
    declarations.attributes: {redirect: nebula.ha._resources.attributes}
    declarations.networks: {redirect: nebula.ha._resources.networks}
    declarations.ranges: {redirect: nebula.ha._resources.address_ranges}
    declarations.reader: {redirect: nebula.ha._resources.reader}
    declarations.redaction: {redirect: nebula.ha._resources.secret_attributes}
    declarations.values: {redirect: nebula.ha._resources.values}
    declarations.vm_groups: {redirect: nebula.ha._resources.vm_group_reader}
    frontends.member: {redirect: nebula.ha._raft.member}
    frontends.needs: {redirect: nebula.ha._compat.plugin_utils._raft.needs}
    frontends.planner: {redirect: nebula.ha._compat.plugin_utils._raft.planner}
    frontends.recovery: {redirect: nebula.ha._compat.plugin_utils._raft.recovery}
    frontends.steps: {redirect: nebula.ha._compat.plugin_utils._raft.steps}
    host_network.declaration: {redirect: nebula.ha._host_network.declaration}
    host_network.ifupdown: {redirect: nebula.ha._host_network.ifupdown}
    host_network.layout: {redirect: nebula.ha._host_network.layout}
    host_network.links: {redirect: nebula.ha._host_network.links}
    host_network.networkd: {redirect: nebula.ha._host_network.networkd}
    host_network.plan: {redirect: nebula.ha._host_network.plan}
    monitoring.alertmanager: {redirect: nebula.ha._monitoring.alertmanager}
    monitoring.config: {redirect: nebula.ha._monitoring.config}
    monitoring.settings: {redirect: nebula.ha._monitoring.settings}
    network.dedicated: {redirect: nebula.ha._compat.plugin_utils._network.dedicated}
    network.firewall: {redirect: nebula.ha._compat.plugin_utils._network.firewall}
    network.ports: {redirect: nebula.ha._network.ports}
    opennebula.connection: {redirect: nebula.ha._api.connection}
    opennebula.credentials: {redirect: nebula.ha._opennebula.credentials}
    opennebula.oned_conf: {redirect: nebula.ha._opennebula.oned_conf}
    opennebula.rebalancing: {redirect: nebula.ha._opennebula.rebalancing}
    opennebula.releases: {redirect: nebula.ha._opennebula.releases}
    opennebula.resources: {redirect: nebula.ha._resources.comparison}
    opennebula.series: {redirect: nebula.ha._opennebula.series}
    opennebula.service_conf: {redirect: nebula.ha._opennebula.service_conf}
    opennebula.vm_groups: {redirect: nebula.ha._resources.vm_group_plan}
    opennebula.workarounds: {redirect: nebula.ha._opennebula.workarounds}
    preflight.addresses: {redirect: nebula.ha._compat.plugin_utils._preflight.addresses}
    preflight.backup: {redirect: nebula.ha._compat.plugin_utils._preflight.backup}
    preflight.bmc: {redirect: nebula.ha._compat.plugin_utils._preflight.bmc_settings}
    preflight.ceph: {redirect: nebula.ha._compat.plugin_utils._preflight.ceph}
    preflight.certificate: {redirect: nebula.ha._compat.plugin_utils._preflight.certificate}
    preflight.cloud: {redirect: nebula.ha._compat.plugin_utils._preflight.cloud}
    preflight.dedicated: {redirect: nebula.ha._compat.plugin_utils._preflight.dedicated_networks}
    preflight.findings: {redirect: nebula.ha._compat.plugin_utils._preflight.findings}
    preflight.host_network: {redirect: nebula.ha._compat.plugin_utils._preflight.host_network}
    preflight.hosts: {redirect: nebula.ha._compat.plugin_utils._preflight.hosts}
    preflight.inventory: {redirect: nebula.ha._compat.plugin_utils._preflight.inventory}
    preflight.limit: {redirect: nebula.ha._compat.plugin_utils._preflight.limit}
    preflight.monitoring: {redirect: nebula.ha._compat.plugin_utils._preflight.monitoring}
    preflight.name_lists: {redirect: nebula.ha._compat.plugin_utils._preflight.name_lists}
    preflight.other_firewall: {redirect: nebula.ha._compat.plugin_utils._preflight.other_firewall}
    preflight.packet_filter: {redirect: nebula.ha._network.packet_filter}
    preflight.pem: {redirect: nebula.ha._compat.plugin_utils._preflight.pem}
    preflight.ranges: {redirect: nebula.ha._compat.plugin_utils._preflight.ranges}
    preflight.rebalancing: {redirect: nebula.ha._compat.plugin_utils._preflight.rebalancing}
    preflight.redaction: {redirect: nebula.ha._inventory.redaction}
    preflight.releases: {redirect: nebula.ha._compat.plugin_utils._preflight.releases}
    preflight.removal: {redirect: nebula.ha._compat.plugin_utils._preflight.removal}
    preflight.resources: {redirect: nebula.ha._compat.plugin_utils._preflight.resources}
    preflight.spelling: {redirect: nebula.ha._compat.plugin_utils._preflight.spelling}
    preflight.timers: {redirect: nebula.ha._compat.plugin_utils._preflight.timers}
    preflight.vm_groups: {redirect: nebula.ha._compat.plugin_utils._preflight.vm_groups}
    preflight.watchdog: {redirect: nebula.ha._compat.plugin_utils._preflight.watchdog}
    raft.endpoints: {redirect: nebula.ha._raft.endpoints}
    raft.survivor: {redirect: nebula.ha._raft.survivor}
    raft.timing: {redirect: nebula.ha._compat.plugin_utils._raft.timing}
    system.apt_errors: {redirect: nebula.ha._system.apt_errors}
    system.apt_query: {redirect: nebula.ha._system.apt_query}
    system.distributions: {redirect: nebula.ha._compat.plugin_utils._settings.distributions}
    system.dpkg: {redirect: nebula.ha._system.dpkg}
    system.facts: {redirect: nebula.ha._system.facts}
    system.journal: {redirect: nebula.ha._system.journal}
    system.mounts: {redirect: nebula.ha._system.mounts}
    system.ping: {redirect: nebula.ha._system.ping}
    system.service_policy: {redirect: nebula.ha._system.service_policy}
    system.shared_storage: {redirect: nebula.ha._system.shared_storage}
    system.systemd: {redirect: nebula.ha._system.systemd}
    system.text_file: {redirect: nebula.ha._system.text_file}
    zone.blocklist: {redirect: nebula.ha._fencing.ceph_blocklist}
    zone.bmc: {redirect: nebula.ha._fencing.bmc}
    zone.checks: {redirect: nebula.ha._health.zone_checks}
    zone.client: {redirect: nebula.ha._api.client}
    zone.fence: {redirect: nebula.ha._fencing.raft_peers}
    zone.host_pool: {redirect: nebula.ha._placement.host_pool}
    zone.http_answer: {redirect: nebula.ha._api.http_response}
    zone.judge: {redirect: nebula.ha._health.zone_evaluation}
    zone.leadership: {redirect: nebula.ha._raft.leadership}
    zone.model: {redirect: nebula.ha._api.model}
    zone.paths: {redirect: nebula.ha._opennebula.paths}
    zone.placement: {redirect: nebula.ha._placement.scheduler}
    zone.problems: {redirect: nebula.ha._health.problems}
    zone.protection: {redirect: nebula.ha._health.vm_protection}
    zone.refusals: {redirect: nebula.ha._api.call_errors}
    zone.refused: {redirect: nebula.ha._raft.rejected_records}
    zone.requirements: {redirect: nebula.ha._placement.requirements}
    zone.tail: {redirect: nebula.ha._raft.log_tail}
    zone.view: {redirect: nebula.ha._health.zone_view}
    zone.vm_groups: {redirect: nebula.ha._placement.affinity}
    zone.vm_pool: {redirect: nebula.ha._placement.vm_pool}
    zone.vm_return: {redirect: nebula.ha._placement.vm_return}
    zone.writer: {redirect: nebula.ha._api.writer}
    zone.xml_names: {redirect: nebula.ha._api.xml_names}

import_redirection:
  ansible_collections.nebula.ha.plugins.filter.asked_folders:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.asked_folders
  ansible_collections.nebula.ha.plugins.filter.backup_access:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.backup_access
  ansible_collections.nebula.ha.plugins.filter.ceph_keyring:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.ceph_keyring
  ansible_collections.nebula.ha.plugins.filter.ceph_layout:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.ceph_layout
  ansible_collections.nebula.ha.plugins.filter.clock_faults:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.clock_faults
  ansible_collections.nebula.ha.plugins.filter.cloud_health:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.cloud_health
  ansible_collections.nebula.ha.plugins.filter.cloud_report:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.cloud_report
  ansible_collections.nebula.ha.plugins.filter.explained_by_absence:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.explained_by_absence
  ansible_collections.nebula.ha.plugins.filter.firewall_rules:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.firewall_rules
  ansible_collections.nebula.ha.plugins.filter.health_table:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.health_table
  ansible_collections.nebula.ha.plugins.filter.host_address:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.host_address
  ansible_collections.nebula.ha.plugins.filter.host_network:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.host_network
  ansible_collections.nebula.ha.plugins.filter.host_variable:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.host_variable
  ansible_collections.nebula.ha.plugins.filter.hosts:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.hosts
  ansible_collections.nebula.ha.plugins.filter.ldap_files:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.ldap_files
  ansible_collections.nebula.ha.plugins.filter.leaving_units:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.leaving_units
  ansible_collections.nebula.ha.plugins.filter.members:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.members
  ansible_collections.nebula.ha.plugins.filter.monitoring_config:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.monitoring_config
  ansible_collections.nebula.ha.plugins.filter.next_steps:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.next_steps
  ansible_collections.nebula.ha.plugins.filter.no_proxy:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.no_proxy
  ansible_collections.nebula.ha.plugins.filter.of_series:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.of_series
  ansible_collections.nebula.ha.plugins.filter.of_system:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.of_system
  ansible_collections.nebula.ha.plugins.filter.proxy_for:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.proxy_for
  ansible_collections.nebula.ha.plugins.filter.raft_timers:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.raft_timers
  ansible_collections.nebula.ha.plugins.filter.refused_settings:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.refused_settings
  ansible_collections.nebula.ha.plugins.filter.release_source:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.release_source
  ansible_collections.nebula.ha.plugins.filter.removal_faults:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.removal_faults
  ansible_collections.nebula.ha.plugins.filter.repair_plan:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.repair_plan
  ansible_collections.nebula.ha.plugins.filter.setting:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.setting
  ansible_collections.nebula.ha.plugins.filter.ssh_blocks:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.ssh_blocks
  ansible_collections.nebula.ha.plugins.filter.staying:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.staying
  ansible_collections.nebula.ha.plugins.filter.step_tags:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.step_tags
  ansible_collections.nebula.ha.plugins.filter.turns:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.turns
  ansible_collections.nebula.ha.plugins.filter.uninstall_plan:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.uninstall_plan
  ansible_collections.nebula.ha.plugins.filter.works_around:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.works_around
  ansible_collections.nebula.ha.plugins.filter.yaml_values:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.yaml_values
  ansible_collections.nebula.ha.plugins.filter.zone_endpoints:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.zone_endpoints
  ansible_collections.nebula.ha.plugins.filter.zone_origin:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.zone_origin
  ansible_collections.nebula.ha.plugins.filter.zone_plan:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.zone_plan
  ansible_collections.nebula.ha.plugins.filter.zone_recovery:
    redirect: ansible_collections.nebula.ha.plugins.plugin_utils._former_filters.zone_recovery
  ansible_collections.nebula.ha.plugins.module_utils.apt_lock:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.apt_lock
  ansible_collections.nebula.ha.plugins.module_utils.apt_question:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.apt_question
  ansible_collections.nebula.ha.plugins.module_utils.backup:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.backup
  ansible_collections.nebula.ha.plugins.module_utils.bootstrap:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.bootstrap
  ansible_collections.nebula.ha.plugins.module_utils.ceph:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.ceph
  ansible_collections.nebula.ha.plugins.module_utils.cloud:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.cloud
  ansible_collections.nebula.ha.plugins.module_utils.connection:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.connection
  ansible_collections.nebula.ha.plugins.module_utils.credentials:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.credentials
  ansible_collections.nebula.ha.plugins.module_utils.database:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.database
  ansible_collections.nebula.ha.plugins.module_utils.declarations:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.declarations
  ansible_collections.nebula.ha.plugins.module_utils.divergence:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.divergence
  ansible_collections.nebula.ha.plugins.module_utils.dpkg:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.dpkg
  ansible_collections.nebula.ha.plugins.module_utils.errors:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.errors
  ansible_collections.nebula.ha.plugins.module_utils.firewall:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.firewall
  ansible_collections.nebula.ha.plugins.module_utils.frontends:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.frontends
  ansible_collections.nebula.ha.plugins.module_utils.host_network:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.host_network
  ansible_collections.nebula.ha.plugins.module_utils.log_table:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.log_table
  ansible_collections.nebula.ha.plugins.module_utils.machine_facts:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.machine_facts
  ansible_collections.nebula.ha.plugins.module_utils.mariadb:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.mariadb
  ansible_collections.nebula.ha.plugins.module_utils.monitoring:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.monitoring
  ansible_collections.nebula.ha.plugins.module_utils.moved:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.moved
  ansible_collections.nebula.ha.plugins.module_utils.network:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.network
  ansible_collections.nebula.ha.plugins.module_utils.next_steps:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.next_steps
  ansible_collections.nebula.ha.plugins.module_utils.oned_conf:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.oned_conf
  ansible_collections.nebula.ha.plugins.module_utils.opennebula:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.opennebula
  ansible_collections.nebula.ha.plugins.module_utils.peer:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.peer
  ansible_collections.nebula.ha.plugins.module_utils.ports:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.ports
  ansible_collections.nebula.ha.plugins.module_utils.preflight:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.preflight
  ansible_collections.nebula.ha.plugins.module_utils.raft:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.raft
  ansible_collections.nebula.ha.plugins.module_utils.reading:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.reading
  ansible_collections.nebula.ha.plugins.module_utils.releases:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.releases
  ansible_collections.nebula.ha.plugins.module_utils.report:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.report
  ansible_collections.nebula.ha.plugins.module_utils.resources:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.resources
  ansible_collections.nebula.ha.plugins.module_utils.series:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.series
  ansible_collections.nebula.ha.plugins.module_utils.service_conf:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.service_conf
  ansible_collections.nebula.ha.plugins.module_utils.survivor:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.survivor
  ansible_collections.nebula.ha.plugins.module_utils.system:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.system
  ansible_collections.nebula.ha.plugins.module_utils.text_file:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.text_file
  ansible_collections.nebula.ha.plugins.module_utils.timing:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.timing
  ansible_collections.nebula.ha.plugins.module_utils.unfit:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.unfit
  ansible_collections.nebula.ha.plugins.module_utils.unit:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.unit
  ansible_collections.nebula.ha.plugins.module_utils.variables:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.variables
  ansible_collections.nebula.ha.plugins.module_utils.workarounds:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.workarounds
  ansible_collections.nebula.ha.plugins.module_utils.zone:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.zone
  ansible_collections.nebula.ha.plugins.plugin_utils.leaving:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.leaving
  ansible_collections.nebula.ha.plugins.plugin_utils.role_options:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.role_options
  ansible_collections.nebula.ha.plugins.plugin_utils.role_specs:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.role_specs
  ansible_collections.nebula.ha.plugins.plugin_utils.settings:
    redirect: ansible_collections.nebula.ha.plugins.module_utils._compat.settings
