---
# Removes hosts from the cloud without downtime, after asking for confirmation: -e remove_host=cache2, or -e remove_host=fe4,fe5.
#
# The confirmation adds the hosts to the group `leaving`.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Validate and confirm the removal
  hosts: "{{ 'localhost' | nebula.ha.hosts }}"
  connection: local
  gather_facts: false
  tasks:
    - name: Select the leaving hosts
      ansible.builtin.import_role: {name: nebula.ha.remove, rolespec_validate: false}

- name: Check the remaining hosts
  hosts: "{{ 'cloud,!leaving' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the host requirements
      ansible.builtin.import_role: {name: nebula.ha.preflight, rolespec_validate: false}
      vars:
        preflight_stage: hosts
        preflight_query_repository: false
    - name: Require writable shared storage
      ansible.builtin.import_role: {name: nebula.ha.preflight, rolespec_validate: false}
      vars:
        preflight_stage: storage
    - name: Check that Ceph can tolerate the loss of the leaving hosts
      ansible.builtin.import_role: {name: nebula.ha.remove, rolespec_validate: false}
      vars:
        remove_stage: ceph_check
    - name: Prepare for the return of the absent hosts
      ansible.builtin.import_role: {name: nebula.ha.absence, rolespec_validate: false}

# This is the first change, because it fails if a node still has VMs.
- name: Delete leaving nodes from the zone
  hosts: nodes:&leaving
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Unregister the node
      ansible.builtin.import_role: {name: nebula.ha.kvm_node, rolespec_validate: false}
      vars:
        kvm_node_stage: leave

# Another host replaces a leaving monitor, and the clients get the new monitor list.
- name: Update Ceph's monitors
  hosts: "{{ 'ceph_hosts,frontends,nodes,!leaving' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Configure the Ceph daemons and pools
      ansible.builtin.import_role: {name: nebula.ha.ceph_cluster, rolespec_validate: false}
    - name: Configure access to Ceph
      ansible.builtin.import_role: {name: nebula.ha.ceph, rolespec_validate: false}
      when: "'ceph_hosts' in groups and group_names | intersect(['frontends', 'nodes']) | length > 0"

- name: Remove leaving hosts from Ceph
  hosts: "{{ 'ceph_hosts,frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Drain and delete the Ceph daemons
      ansible.builtin.import_role: {name: nebula.ha.remove, rolespec_validate: false}
      vars:
        remove_stage: ceph

- name: Drain leaving web hosts
  hosts: balancers:!leaving
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Drain the HAProxy backends
      ansible.builtin.import_role: {name: nebula.ha.remove, rolespec_validate: false}
      vars:
        remove_stage: drain

# An unreachable front-end is skipped, and the remaining ones delete its zone entry.
- name: Remove leaving front-ends from the zone
  hosts: frontends
  become: true
  gather_facts: false
  tasks:
    - name: Stop oned and delete its zone entry
      ansible.builtin.import_role: {name: nebula.ha.remove, rolespec_validate: false}
      vars:
        remove_stage: zone

- name: Fail over the virtual IP
  hosts: balancers:&leaving
  become: true
  gather_facts: false
  ignore_unreachable: true
  tasks:
    - name: Stop keepalived
      ansible.builtin.import_role: {name: nebula.ha.remove, rolespec_validate: false}
      vars:
        remove_stage: virtual_ip

- name: Update the hosts that the API gates trust
  hosts: frontends:!leaving
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Configure the API gate
      ansible.builtin.import_role: {name: nebula.ha.api_gate, rolespec_validate: false}

- name: Update the load balancer backends
  hosts: balancers:!leaving
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Configure HAProxy and keepalived
      ansible.builtin.import_role: {name: nebula.ha.balancer, rolespec_validate: false}

- name: Update the loopback proxies
  hosts: "{{ 'one_web_hosts,frontends,!leaving' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Configure HAProxy on the loopback address
      ansible.builtin.import_role: {name: nebula.ha.loopback_proxy, rolespec_validate: false}

- name: Update the health agents' peers
  hosts: frontends:!leaving
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Configure the health agent
      ansible.builtin.import_role: {name: nebula.ha.health_agent, rolespec_validate: false}

- name: Update the VM failover hosts
  hosts: frontends:nodes:!leaving
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Configure the HA manager and the node agents
      ansible.builtin.import_role: {name: nebula.ha.vm_failover, rolespec_validate: false}

# Before the others stop sending VRRP advertisements to a leaving host, which would then take the gateways too.
- name: Fail over the gateways
  hosts: frontends:&leaving
  become: true
  gather_facts: false
  ignore_unreachable: true
  tasks:
    - name: Stop the gateways
      ansible.builtin.import_role: {name: nebula.ha.gateway, tasks_from: leave.yml, rolespec_validate: false}

- name: Update the private networks' hosts
  hosts: frontends:nodes:!leaving
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Update the hosts that the VM filter trusts and calls
      ansible.builtin.import_role: {name: nebula.ha.vm_filter, rolespec_validate: false}

    - name: Configure the gateways and tunnels
      ansible.builtin.import_role: {name: nebula.ha.gateway, rolespec_validate: false}

- name: Update the monitored hosts
  hosts: "{{ 'cloud,!leaving' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Install the command nebula-ha
      ansible.builtin.import_role: {name: nebula.ha.cli, rolespec_validate: false}

    - name: Configure the exporters, Prometheus and Alertmanager
      ansible.builtin.import_role: {name: nebula.ha.monitoring, rolespec_validate: false}

- name: Update the VM log receivers
  hosts: frontends:!leaving
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Configure the VM log forwarder
      ansible.builtin.import_role: {name: nebula.ha.vm_logs, rolespec_validate: false}

- name: Update the Ceph bridge hosts
  hosts: frontends:!leaving
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Apply the declared resources
      ansible.builtin.import_role: {name: nebula.ha.resources, rolespec_validate: false}
      vars:
        resources_groups: {}
        resources_users: {}
        resources_security_groups: {}
        resources_networks: {}
        resources_images: {}
        resources_vm_groups: {}
        resources_templates: {}

- name: Unmount leaving hosts' uploads
  hosts: frontends:!leaving
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Configure the sshfs mounts
      ansible.builtin.import_role: {name: nebula.ha.uploads, rolespec_validate: false}

- name: Revoke leaving hosts' SSH access
  hosts: "{{ 'frontends,nodes,one_web_hosts,!leaving' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Update the authorized keys and known hosts
      ansible.builtin.import_role: {name: nebula.ha.oneadmin_ssh, rolespec_validate: false}

- name: Close firewalls to leaving hosts
  hosts: "{{ 'cloud,!leaving' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    one_leaving: "{{ groups['leaving'] }}"
  tasks:
    - name: Restrict the cloud's ports
      ansible.builtin.import_role: {name: nebula.ha.firewall, rolespec_validate: false}

- name: Stop leaving hosts' services
  hosts: leaving
  become: true
  gather_facts: false
  ignore_unreachable: true
  tasks:
    - name: Stop and disable the services
      ansible.builtin.import_role: {name: nebula.ha.remove, rolespec_validate: false}
      vars:
        remove_stage: host

# Before the health report, because an unhealthy cloud ends the run.
- name: Show the remaining manual steps
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: List the manual steps
      ansible.builtin.import_role: {name: nebula.ha.remove, rolespec_validate: false}
      vars:
        remove_stage: summary

- name: Report the cloud's health
  import_playbook: nebula.ha.health
  vars:
    one_leaving: "{{ groups['leaving'] }}"
    health_attempts: 3
