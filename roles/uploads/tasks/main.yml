---
- name: Install sshfs and mount the web hosts' upload directories
  nebula.ha.service:
    packages: "{{ uploads_packages if __uploads_wanted else [] }}"
    files:
      /etc/systemd/system/nebula-uploads@.service: "{{ lookup('nebula.ha.template', 'nebula-uploads@.service.j2') }}"
    # Do not wait for the mounts, because a web host may be down.
    units: "{{ dict(__uploads_wanted | product([__uploads_unit])) }}"
    # Stop the mounts of removed web hosts.
    stopped: [nebula-uploads@*.service]
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
