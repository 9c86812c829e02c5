---
- name: Set up rotation of OpenNebula's logs
  nebula.ha.service:
    packages: "{{ logs_packages }}"
    files:
      /etc/nebula-ha/logrotate.conf: "{{ lookup('nebula.ha.template', 'logrotate.conf.j2') }}"
      /etc/tmpfiles.d/nebula-logs.conf: "{{ lookup('nebula.ha.template', 'tmpfiles.conf.j2') }}"
      /etc/systemd/system/nebula-logs.service: "{{ lookup('nebula.ha.template', 'nebula-logs.service.j2') }}"
      /etc/systemd/system/nebula-logs.timer: "{{ lookup('nebula.ha.template', 'nebula-logs.timer.j2') }}"
    # logrotate.timer is the distribution's timer, which rotates all other logs.
    units: "{{ ({'nebula-logs.timer': {}} if 'logs' | nebula.ha.works_around else {}) | combine({'logrotate.timer': {}}) }}"
    stopped: [nebula-logs.timer]
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"
