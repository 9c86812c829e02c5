---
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
      ansible.builtin.import_role: {name: nebula.ha.kvm_node, tasks_from: host.yml, rolespec_validate: false}

- name: Install the Ceph clients
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tags: [storage]
  tasks:
    - name: Configure access to Ceph
      ansible.builtin.import_role: {name: nebula.ha.ceph, rolespec_validate: false}

- name: Mount the shared storage
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tags: [storage]
  tasks:
    - name: Mount the datastore directory
      ansible.builtin.import_role: {name: nebula.ha.datastore, tasks_from: host.yml, rolespec_validate: false}

# After the role datastore, whose migration option this extends.
- name: Configure live migration
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tags: [storage]
  tasks:
    - name: Configure the KVM driver
      ansible.builtin.import_role: {name: nebula.ha.kvm_node, tasks_from: drivers.yml, rolespec_validate: false}

# Before the nodes are registered, which copies the drivers' hooks to them.
- name: Isolate the VMs
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Bind the VMs to their addresses
      ansible.builtin.import_role: {name: nebula.ha.vm_filter, rolespec_validate: false}

- name: Connect the private networks
  hosts: frontends:nodes
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Configure the gateways and tunnels
      ansible.builtin.import_role: {name: nebula.ha.gateway, rolespec_validate: false}

- name: Set the zone's datastore drivers
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tags: [storage]
  tasks:
    - name: Set the transfer driver
      ansible.builtin.import_role: {name: nebula.ha.datastore, tasks_from: zone.yml, rolespec_validate: false}

- name: Register the nodes in the zone
  hosts: nodes
  become: true
  gather_facts: false
  tasks:
    - name: Register the node
      ansible.builtin.import_role: {name: nebula.ha.kvm_node, tasks_from: zone.yml, rolespec_validate: false}

- name: Set up VM failover
  hosts: frontends:nodes
  become: true
  gather_facts: false
  tasks:
    - name: Configure the HA manager and the node agents
      ansible.builtin.import_role: {name: nebula.ha.vm_failover, rolespec_validate: false}
