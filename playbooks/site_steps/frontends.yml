---
- name: Configure log rotation
  hosts: "{{ 'one_web_hosts,frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tags: [web]
  tasks:
    - name: Rotate OpenNebula's logs
      ansible.builtin.import_role: {name: nebula.ha.logs, rolespec_validate: false}

- name: Prepare the adopted front-ends
  import_playbook: ../adoption_steps/prepare.yml

# Before anything that sends requests to them, also in a run of only those parts.
- name: Set up the API gates
  hosts: frontends
  become: true
  gather_facts: false
  any_errors_fatal: true
  tags: [web, balancers]
  tasks:
    - name: Configure the API gate
      ansible.builtin.import_role: {name: nebula.ha.api_gate, rolespec_validate: false}

- name: Set up the loopback proxies
  hosts: "{{ 'one_web_hosts,frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tags: [web]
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

# Before the plays that wait for its services, which cannot log in after an interrupted replacement.
- name: Secure serveradmin's password
  hosts: "{{ 'frontends,one_web_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Replace a weak or rejected password
      ansible.builtin.import_role: {name: nebula.ha.passwords, tasks_from: serveradmin.yml, rolespec_validate: false}
      when: "'configure' not in ansible_skip_tags"
      tags: [service]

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
  import_playbook: ../adoption_steps/handover.yml
