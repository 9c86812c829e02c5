---
- name: Install base packages and chrony
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    # First, because every apt run triggers needrestart.
    - name: Exclude clustered services from automatic updates
      ansible.builtin.import_role: {name: nebula.ha.update_policy, rolespec_validate: false}
    - name: Restart packaged services however they end
      ansible.builtin.import_role: {name: nebula.ha.restart_policy, rolespec_validate: false}
    - name: Configure the HTTP proxy
      ansible.builtin.import_role: {name: nebula.ha.http_proxy, rolespec_validate: false}
    - name: Configure packages, host names and time
      ansible.builtin.import_role: {name: nebula.ha.common, rolespec_validate: false}
    - name: Install the programs' code
      ansible.builtin.import_role: {name: nebula.ha.runtime, rolespec_validate: false}
    - name: Require synchronized clocks
      ansible.builtin.import_role: {name: nebula.ha.preflight, rolespec_validate: false}
      vars:
        preflight_stage: clocks

- name: Configure the hosts' networks
  hosts: "{{ 'cloud' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Apply the declared bridges, bonds and VLANs
      ansible.builtin.import_role: {name: nebula.ha.host_network, rolespec_validate: false}

- name: Configure the firewalls
  hosts: "{{ 'cloud,!nebula_adopting' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Restrict the cloud's ports
      ansible.builtin.import_role: {name: nebula.ha.firewall, rolespec_validate: false}
