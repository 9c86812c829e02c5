---
# Deploys a highly available OpenNebula cloud on fresh hosts, or updates a running one. Safe to run again at any time.
#
# A host that fails drops out of the run while the others continue. Plays that change the zone stop for all front-ends on any failure,
# because a partial result would be harmful. A member that preflight finds to be down is left out of all plays by the role one.
#
# Preflight validates all variables once. `roles:` would validate them again for every role and host, so the plays import their roles.
# Each play is one phase of the progress output.
# A regular expression selects hosts without a warning if the inventory omits the group ceph_hosts.
- name: Check the inventory and the hosts
  import_playbook: nebula.ha.preflight

# Before any change, so that an interrupted run leaves the record too.
- name: Record the absent hosts
  hosts: ~^(frontends|one_web_hosts|sunstones|balancers|caches|nodes|ceph_hosts)$
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Prepare for the return of the absent hosts
      ansible.builtin.import_role: {name: nebula.ha.absence, rolespec_validate: false}

# Preflight puts front-ends with a foreign zone into this group. Without an adoption, its plays have no hosts.
# Ansible warns about a pattern that matches no group, so these patterns also name `ungrouped`, which always exists.
- name: Begin the adoption
  hosts: ~^(nebula_adopting|ungrouped)$,!ungrouped
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Show the plan and save the database
      ansible.builtin.import_role: {name: nebula.ha.adoption, rolespec_validate: false}
      vars:
        adoption_stage: save

- name: Install base packages and chrony
  hosts: ~^(frontends|one_web_hosts|sunstones|balancers|caches|nodes|ceph_hosts)$
  become: true
  gather_facts: false
  tasks:
    # First, because every apt run triggers needrestart.
    - name: Exclude clustered services from automatic updates
      ansible.builtin.import_role: {name: nebula.ha.update_policy, rolespec_validate: false}
    - name: Configure the HTTP proxy
      ansible.builtin.import_role: {name: nebula.ha.http_proxy, rolespec_validate: false}
    - name: Configure packages, host names and time
      ansible.builtin.import_role: {name: nebula.ha.common, rolespec_validate: false}
    - name: Require synchronized clocks
      ansible.builtin.import_role: {name: nebula.ha.preflight, rolespec_validate: false}
      vars:
        preflight_stage: clocks

- name: Configure the hosts' networks
  hosts: ~^(frontends|one_web_hosts|sunstones|balancers|caches|nodes|ceph_hosts)$
  become: true
  gather_facts: false
  tasks:
    - name: Apply the declared bridges, bonds and VLANs
      ansible.builtin.import_role: {name: nebula.ha.host_network, rolespec_validate: false}

- name: Configure the firewalls
  hosts: ~^(frontends|one_web_hosts|sunstones|balancers|caches|nodes|ceph_hosts)$,!~^(nebula_adopting|ungrouped)$
  become: true
  gather_facts: false
  tasks:
    - name: Restrict the cloud's ports
      ansible.builtin.import_role: {name: nebula.ha.firewall, rolespec_validate: false}

- name: Deploy Ceph
  hosts: ~^(ceph_hosts|frontends|nodes)$
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Configure the Ceph daemons and pools
      ansible.builtin.import_role: {name: nebula.ha.ceph_cluster, rolespec_validate: false}
    - name: Require writable shared storage
      ansible.builtin.import_role: {name: nebula.ha.preflight, rolespec_validate: false}
      vars:
        preflight_stage: storage

- name: Install OpenNebula and dependencies
  hosts: frontends,~^(one_web_hosts|sunstones)$,nodes
  become: true
  gather_facts: false
  tasks:
    - name: Add the package repository and install from it
      ansible.builtin.import_role: {name: nebula.ha.repository, rolespec_validate: false}
      vars:
        repository_installs: true

- name: Distribute oneadmin's SSH keys
  hosts: frontends,nodes,~^(one_web_hosts|sunstones)$
  become: true
  gather_facts: false
  tasks:
    - name: Update the authorized keys and known hosts
      ansible.builtin.import_role: {name: nebula.ha.oneadmin_ssh, rolespec_validate: false}

# After /etc/hosts and the SSH keys, by which oned reaches a node under its new name, and before the zone changes.
- name: Name the nodes of an adopted cloud
  hosts: nodes
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Rename the registered hosts
      ansible.builtin.import_role: {name: nebula.ha.kvm_node, rolespec_validate: false}
      vars:
        kvm_node_stage: names

- name: Install the session caches
  hosts: caches
  become: true
  gather_facts: false
  tasks:
    - name: Install memcached
      ansible.builtin.import_role: {name: nebula.ha.memcached, rolespec_validate: false}

- name: Configure log rotation
  hosts: ~^(one_web_hosts|sunstones)$,frontends
  become: true
  gather_facts: false
  tasks:
    - name: Rotate OpenNebula's logs
      ansible.builtin.import_role: {name: nebula.ha.logs, rolespec_validate: false}

- name: Prepare the adopted front-ends
  hosts: ~^(nebula_adopting|ungrouped)$,!ungrouped
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Add the new passwords and hold the virtual IP
      ansible.builtin.import_role: {name: nebula.ha.adoption, rolespec_validate: false}
      vars:
        adoption_stage: prepare

- name: Set up the loopback proxies
  hosts: ~^(one_web_hosts|sunstones)$,frontends
  become: true
  gather_facts: false
  tasks:
    - name: Configure HAProxy on the loopback address
      ansible.builtin.import_role: {name: nebula.ha.loopback_proxy, rolespec_validate: false}

- name: Set up the TCP reset guard
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Drop early TCP resets for oned
      ansible.builtin.import_role: {name: nebula.ha.reset_guard, rolespec_validate: false}

- name: Start MariaDB and form the zone
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Install MariaDB
      ansible.builtin.import_role: {name: nebula.ha.database, rolespec_validate: false}
    - name: Configure oned and the zone
      ansible.builtin.import_role: {name: nebula.ha.frontend, rolespec_validate: false}

- name: Set up the health agents
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Configure the health agent
      ansible.builtin.import_role: {name: nebula.ha.health_agent, rolespec_validate: false}

- name: Set up OneFlow and OneGate
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Configure the leader's services
      ansible.builtin.import_role: {name: nebula.ha.leader_services, rolespec_validate: false}

# As early as possible, because the old address no longer leads to OneGate and OneFlow.
- name: Take over the virtual IP
  hosts: ~^(nebula_handover|ungrouped)$,!ungrouped
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Move the virtual IP from the Raft hooks to keepalived
      ansible.builtin.import_role: {name: nebula.ha.adoption, rolespec_validate: false}
      vars:
        adoption_stage: handover

- name: Protect the declared bridges from OpenNebula
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Configure the network drivers
      ansible.builtin.import_role: {name: nebula.ha.host_network, rolespec_validate: false}
      vars:
        host_network_stage: drivers

- name: Set up KVM on the nodes
  hosts: nodes
  become: true
  gather_facts: false
  tasks:
    - name: Install libvirt and QEMU
      ansible.builtin.import_role: {name: nebula.ha.kvm_node, rolespec_validate: false}

- name: Install the Ceph clients
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Configure access to Ceph
      ansible.builtin.import_role: {name: nebula.ha.ceph, rolespec_validate: false}

- name: Mount the shared storage
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Mount the datastore directory
      ansible.builtin.import_role: {name: nebula.ha.datastore, rolespec_validate: false}

# After the role datastore, whose migration option this extends.
- name: Configure live migration
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Configure the KVM driver
      ansible.builtin.import_role: {name: nebula.ha.kvm_node, rolespec_validate: false}
      vars:
        kvm_node_stage: drivers

# Before the nodes are registered, which copies the drivers' hooks to them.
- name: Isolate the VMs
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Bind the VMs to their addresses
      ansible.builtin.import_role: {name: nebula.ha.vm_filter, rolespec_validate: false}

- name: Set the zone's datastore drivers
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Set the transfer driver
      ansible.builtin.import_role: {name: nebula.ha.datastore, rolespec_validate: false}
      vars:
        datastore_stage: zone

- name: Register the nodes in the zone
  hosts: nodes
  become: true
  gather_facts: false
  tasks:
    - name: Register the node
      ansible.builtin.import_role: {name: nebula.ha.kvm_node, rolespec_validate: false}
      vars:
        kvm_node_stage: zone

- name: Set up VM failover
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Configure the HA manager and the node agents
      ansible.builtin.import_role: {name: nebula.ha.vm_failover, rolespec_validate: false}

- name: Set up VM log forwarding
  hosts: frontends,~^(one_web_hosts|sunstones)$
  become: true
  gather_facts: false
  tasks:
    - name: Configure the VM log forwarder
      ansible.builtin.import_role: {name: nebula.ha.vm_logs, rolespec_validate: false}

- name: Start the web interface
  hosts: ~^(one_web_hosts|sunstones)$
  become: true
  gather_facts: false
  tasks:
    - name: Configure FireEdge or Sunstone
      ansible.builtin.import_role: {name: nebula.ha.web, rolespec_validate: false}

- name: Mount the upload directories
  hosts: frontends
  become: true
  gather_facts: false
  tasks:
    - name: Configure the sshfs mounts
      ansible.builtin.import_role: {name: nebula.ha.uploads, rolespec_validate: false}

# The role runs again, because oneadmin, the drivers and apt's source for OpenNebula have been installed or updated since.
- name: Configure OpenNebula's HTTP proxy
  hosts: frontends,~^(one_web_hosts|sunstones)$,nodes
  become: true
  gather_facts: false
  tasks:
    - name: Configure the HTTP proxy
      ansible.builtin.import_role: {name: nebula.ha.http_proxy, rolespec_validate: false}
      when: "'one_http_proxy' | nebula.ha.setting | length > 0"

- name: Install the load balancers
  hosts: balancers
  become: true
  gather_facts: false
  tasks:
    - name: Configure HAProxy and keepalived
      ansible.builtin.import_role: {name: nebula.ha.balancer, rolespec_validate: false}

- name: Finish the adoption
  hosts: ~^(nebula_adopting|ungrouped)$,!ungrouped
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Apply the firewall and revoke the old passwords
      ansible.builtin.import_role: {name: nebula.ha.adoption, rolespec_validate: false}
      vars:
        adoption_stage: finish

# After the load balancers, so that the cloud is reachable while images are downloaded.
- name: Create the declared resources
  hosts: frontends
  become: true
  gather_facts: false
  tasks:
    - name: Apply the declared resources
      ansible.builtin.import_role: {name: nebula.ha.resources, rolespec_validate: false}
      vars:
        resources_defer_failures: true

- name: Set up backups
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Configure the backup service
      ansible.builtin.import_role: {name: nebula.ha.backup, rolespec_validate: false}

- name: Set up monitoring
  hosts: ~^(frontends|one_web_hosts|sunstones|balancers|caches|nodes|ceph_hosts)$
  become: true
  gather_facts: false
  tasks:
    - name: Configure the exporters, Prometheus and Alertmanager
      ansible.builtin.import_role: {name: nebula.ha.monitoring, rolespec_validate: false}

# With -e maintain_update=true, each node is evacuated, gets its system updates, reboots and returns to service.
- name: Update the nodes one at a time
  hosts: ~^(nodes|ceph_hosts)$
  become: true
  gather_facts: false
  serial: "{{ 1 if maintain_update | default(false) | bool else '100%' }}"
  any_errors_fatal: true
  tasks:
    - name: Update and reboot the host
      ansible.builtin.import_role: {name: nebula.ha.maintain, rolespec_validate: false}
      vars:
        maintain_stage: host
      when: maintain_update | default(false) | bool

- name: List the postponed work
  hosts: ~^(frontends|one_web_hosts|sunstones|balancers|caches|nodes|ceph_hosts)$
  become: true
  gather_facts: false
  tasks:
    - name: Update the record of absent hosts, and show what waits for them
      ansible.builtin.import_role: {name: nebula.ha.absence, rolespec_validate: false}
      vars:
        absence_stage: finish

- name: Report the cloud's health
  import_playbook: nebula.ha.health
  vars:
    health_attempts: "{{ health_looks }}"  # so that -e works with either name
    health_looks: 3
    health_settle_s: 180
    health_failures: >-
      {{ groups['frontends'] | map('extract', hostvars) | selectattr('__resources_result.failures', 'defined')
      | map(attribute='__resources_result.failures') | first | default([]) }}
