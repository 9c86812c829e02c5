---
# Deploys a highly available OpenNebula cloud on fresh hosts, or updates a running one. Safe to run again at any time.
#
# A host that fails drops out of the run while the others continue. Plays that change the zone stop for all front-ends on any failure,
# because a partial result would be harmful. A member that preflight finds to be down is left out of all plays by the role one.
#
# Preflight validates all variables once. `roles:` would validate them again for every role and host, so the plays import their roles.
# nebula_phase names a part in the progress output. The first and the last part run with any --tags.
- name: Check the inventory and the hosts
  import_playbook: site_steps/checks.yml
  vars: {nebula_phase: Preflight}

- name: Prepare the hosts
  import_playbook: site_steps/hosts.yml
  vars: {nebula_phase: Hosts}
  tags: [hosts]

- name: Deploy the storage
  import_playbook: site_steps/storage.yml
  vars: {nebula_phase: Storage}
  tags: [storage]

- name: Install OpenNebula
  import_playbook: site_steps/packages.yml
  vars: {nebula_phase: OpenNebula's packages}
  tags: [hosts]

- name: Deploy the session caches
  import_playbook: site_steps/caches.yml
  vars: {nebula_phase: Session caches}
  tags: [caches]

- name: Deploy the front-ends
  import_playbook: site_steps/frontends.yml
  vars: {nebula_phase: Front-ends}
  tags: [frontends]

- name: Deploy the nodes
  import_playbook: site_steps/nodes.yml
  vars: {nebula_phase: Nodes}
  tags: [nodes]

- name: Deploy the web interface
  import_playbook: site_steps/web.yml
  vars: {nebula_phase: Web interface}
  tags: [web]

- name: Deploy the load balancers
  import_playbook: site_steps/balancers.yml
  vars: {nebula_phase: Load balancers}
  tags: [balancers]

- name: Create the declared resources
  import_playbook: site_steps/resources.yml
  vars: {nebula_phase: Resources}
  tags: [resources]

- name: Set up backups
  import_playbook: site_steps/backups.yml
  vars: {nebula_phase: Backups}
  tags: [backups]

- name: Set up monitoring
  import_playbook: site_steps/monitoring.yml
  vars: {nebula_phase: Monitoring}
  tags: [monitoring]

- name: Update the nodes on request
  import_playbook: site_steps/updates.yml
  vars: {nebula_phase: System updates}
  tags: [nodes]

- name: Report the cloud's health
  import_playbook: site_steps/health.yml
  vars: {nebula_phase: Health}
