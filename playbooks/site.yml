---
# Deploys a highly available OpenNebula cloud on fresh hosts, or updates a running one. Safe to run again at any time.
#
# A host that fails drops out of the run while the others continue. Plays that change the zone stop for all front-ends on any failure,
# because a partial result would be harmful.
#
# Roles are imported without Ansible's argument validation, a task per role and host, because preflight validates all variables once.
# A regular expression selects hosts without a warning if the inventory omits the group ceph_hosts.
- name: Check the inventory and the hosts
  import_playbook: nebula.ha.preflight

- name: Install base packages and chrony
  hosts: ~^(frontends|sunstones|balancers|caches|nodes|ceph_hosts)$
  become: true
  gather_facts: false
  tasks:
    # First, because every apt run triggers needrestart.
    - name: Run the role update_policy
      ansible.builtin.import_role:
        name: nebula.ha.update_policy
        rolespec_validate: false
    - name: Run the role http_proxy
      ansible.builtin.import_role:
        name: nebula.ha.http_proxy
        rolespec_validate: false
    - name: Run the role common
      ansible.builtin.import_role:
        name: nebula.ha.common
        rolespec_validate: false

- name: Configure the hosts' networks
  hosts: ~^(frontends|sunstones|balancers|caches|nodes|ceph_hosts)$
  become: true
  gather_facts: false
  tasks:
    - name: Run the role host_network
      ansible.builtin.import_role:
        name: nebula.ha.host_network
        rolespec_validate: false

- name: Configure the firewalls
  hosts: ~^(frontends|sunstones|balancers|caches|nodes|ceph_hosts)$
  become: true
  gather_facts: false
  tasks:
    - name: Run the role firewall
      ansible.builtin.import_role:
        name: nebula.ha.firewall
        rolespec_validate: false

- name: Deploy Ceph
  hosts: ~^(ceph_hosts|frontends|nodes)$
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run the role ceph_cluster
      ansible.builtin.import_role:
        name: nebula.ha.ceph_cluster
        rolespec_validate: false
    - name: Run the role preflight (storage)
      ansible.builtin.import_role:
        name: nebula.ha.preflight
        rolespec_validate: false
      vars:
        preflight_of: storage

- name: Install OpenNebula and dependencies
  hosts: frontends:sunstones:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Run the role repository
      ansible.builtin.import_role:
        name: nebula.ha.repository
        rolespec_validate: false
      vars:
        repository_installs: true

- name: Distribute oneadmin's SSH keys
  hosts: frontends:nodes:sunstones
  become: true
  gather_facts: false
  tasks:
    - name: Run the role oneadmin_ssh
      ansible.builtin.import_role:
        name: nebula.ha.oneadmin_ssh
        rolespec_validate: false

- name: Install the session caches
  hosts: caches
  become: true
  gather_facts: false
  tasks:
    - name: Run the role memcached
      ansible.builtin.import_role:
        name: nebula.ha.memcached
        rolespec_validate: false

- name: Configure log rotation
  hosts: sunstones:frontends
  become: true
  gather_facts: false
  tasks:
    - name: Run the role logs
      ansible.builtin.import_role:
        name: nebula.ha.logs
        rolespec_validate: false

- name: Set up the loopback proxies
  hosts: sunstones:frontends
  become: true
  gather_facts: false
  tasks:
    - name: Run the role loopback_proxy
      ansible.builtin.import_role:
        name: nebula.ha.loopback_proxy
        rolespec_validate: false

- name: Set up the TCP reset guard
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run the role reset_guard
      ansible.builtin.import_role:
        name: nebula.ha.reset_guard
        rolespec_validate: false

- name: Start MariaDB and form the zone
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run the role database
      ansible.builtin.import_role:
        name: nebula.ha.database
        rolespec_validate: false
    - name: Run the role frontend
      ansible.builtin.import_role:
        name: nebula.ha.frontend
        rolespec_validate: false

- name: Set up the health agents
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run the role health_agent
      ansible.builtin.import_role:
        name: nebula.ha.health_agent
        rolespec_validate: false

- name: Set up OneFlow and OneGate
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run the role leader_services
      ansible.builtin.import_role:
        name: nebula.ha.leader_services
        rolespec_validate: false

- name: Protect the declared bridges from OpenNebula
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Run the role host_network (drivers)
      ansible.builtin.import_role:
        name: nebula.ha.host_network
        rolespec_validate: false
      vars:
        host_network_of: drivers

- name: Set up KVM on the nodes
  hosts: nodes
  become: true
  gather_facts: false
  tasks:
    - name: Run the role kvm_node
      ansible.builtin.import_role:
        name: nebula.ha.kvm_node
        rolespec_validate: false

- name: Install the Ceph clients
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Run the role ceph
      ansible.builtin.import_role:
        name: nebula.ha.ceph
        rolespec_validate: false

- name: Mount the shared storage
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Run the role datastore
      ansible.builtin.import_role:
        name: nebula.ha.datastore
        rolespec_validate: false

- name: Set the zone's datastore drivers
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run the role datastore (zone)
      ansible.builtin.import_role:
        name: nebula.ha.datastore
        rolespec_validate: false
      vars:
        datastore_of: zone

- name: Register the nodes in the zone
  hosts: nodes
  become: true
  gather_facts: false
  tasks:
    - name: Run the role kvm_node (zone)
      ansible.builtin.import_role:
        name: nebula.ha.kvm_node
        rolespec_validate: false
      vars:
        kvm_node_of: zone

- name: Set up VM failover
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Run the role vm_failover
      ansible.builtin.import_role:
        name: nebula.ha.vm_failover
        rolespec_validate: false

- name: Set up VM log forwarding
  hosts: frontends:sunstones
  become: true
  gather_facts: false
  tasks:
    - name: Run the role vm_logs
      ansible.builtin.import_role:
        name: nebula.ha.vm_logs
        rolespec_validate: false

- name: Start the web interface
  hosts: sunstones
  become: true
  gather_facts: false
  tasks:
    - name: Run the role web
      ansible.builtin.import_role:
        name: nebula.ha.web
        rolespec_validate: false

- name: Mount the upload directories
  hosts: frontends
  become: true
  gather_facts: false
  tasks:
    - name: Run the role uploads
      ansible.builtin.import_role:
        name: nebula.ha.uploads
        rolespec_validate: false

# Again, because oneadmin, the drivers and apt's source for OpenNebula have been installed or updated since.
- name: Configure OpenNebula's HTTP proxy
  hosts: frontends:sunstones:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Run the role http_proxy
      ansible.builtin.import_role:
        name: nebula.ha.http_proxy
        rolespec_validate: false
      when: "'one_http_proxy' | nebula.ha.setting | length > 0"

- name: Install the load balancers
  hosts: balancers
  become: true
  gather_facts: false
  tasks:
    - name: Run the role balancer
      ansible.builtin.import_role:
        name: nebula.ha.balancer
        rolespec_validate: false

# After the load balancers, so that the cloud is reachable while images are downloaded.
- name: Create the declared resources
  hosts: frontends
  become: true
  gather_facts: false
  tasks:
    - name: Run the role resources
      ansible.builtin.import_role:
        name: nebula.ha.resources
        rolespec_validate: false
      vars:
        resources_defer_failures: true

- name: Set up backups
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Run the role backup
      ansible.builtin.import_role:
        name: nebula.ha.backup
        rolespec_validate: false

- name: Set up monitoring
  hosts: ~^(frontends|sunstones|balancers|caches|nodes|ceph_hosts)$
  become: true
  gather_facts: false
  tasks:
    - name: Run the role monitoring
      ansible.builtin.import_role:
        name: nebula.ha.monitoring
        rolespec_validate: false

# With -e maintain_update=true, each node is evacuated, gets its system updates, reboots and returns to service.
- name: Update the nodes one at a time
  hosts: ~^(nodes|ceph_hosts)$
  become: true
  gather_facts: false
  serial: "{{ 1 if maintain_update | default(false) | bool else '100%' }}"
  any_errors_fatal: true
  tasks:
    - name: Run the role maintain (machine)
      ansible.builtin.import_role:
        name: nebula.ha.maintain
        rolespec_validate: false
      vars:
        maintain_of: machine
      when: maintain_update | default(false) | bool

- name: Report the cloud's health
  import_playbook: nebula.ha.health
  vars:
    health_looks: 3
    health_failures: >-
      {{ groups['frontends'] | map('extract', hostvars) | selectattr('__resources_result.failures', 'defined')
      | map(attribute='__resources_result.failures') | first | default([]) }}
