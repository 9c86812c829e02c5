---
- name: Set up VM log forwarding
  hosts: "{{ 'frontends,one_web_hosts' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tasks:
    - name: Configure the VM log forwarder
      ansible.builtin.import_role: {name: nebula.ha.vm_logs, rolespec_validate: false}

- name: Start the web interface
  hosts: "{{ 'one_web_hosts' | nebula.ha.hosts }}"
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
  hosts: "{{ 'frontends,one_web_hosts,nodes' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  tags: [hosts]
  tasks:
    - name: Configure the HTTP proxy
      ansible.builtin.import_role: {name: nebula.ha.http_proxy, rolespec_validate: false}
      when: "'one_http_proxy' | nebula.ha.setting | length > 0"
