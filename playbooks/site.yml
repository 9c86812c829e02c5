---
# Deploys a highly available OpenNebula cloud on fresh hosts, or updates a running one. Safe to run again at any time.
#
# A host that fails drops out of the run while the others continue. Plays that change the zone stop for all front-ends on any failure,
# because a partial result would be harmful. A member that preflight finds to be down is left out of all plays by the role one.
#
# Preflight validates all variables once. `roles:` would validate them again for every role and host, so the plays import their roles.
- name: Check the inventory and the hosts
  import_playbook: site_steps/checks.yml

- name: Prepare the hosts
  import_playbook: site_steps/hosts.yml

- name: Deploy the storage
  import_playbook: site_steps/storage.yml

- name: Install OpenNebula
  import_playbook: site_steps/packages.yml

- name: Deploy the session caches
  import_playbook: site_steps/caches.yml

- name: Deploy the front-ends
  import_playbook: site_steps/frontends.yml

- name: Deploy the nodes
  import_playbook: site_steps/nodes.yml

- name: Deploy the web interface
  import_playbook: site_steps/web.yml

- name: Deploy the load balancers
  import_playbook: site_steps/balancers.yml

- name: Create the declared resources
  import_playbook: site_steps/resources.yml

- name: Set up backups
  import_playbook: site_steps/backups.yml

- name: Set up monitoring
  import_playbook: site_steps/monitoring.yml

- name: Update the nodes on request
  import_playbook: site_steps/updates.yml

- name: Report the cloud's health
  import_playbook: site_steps/health.yml
