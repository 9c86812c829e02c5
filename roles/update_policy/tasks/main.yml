---
# Written even if neither program is installed, so that installing one later is safe. The names sort last, because later files win.
- name: Exclude clustered services from automatic updates and restarts
  nebula.ha.text_files:
    files:
      /etc/apt/apt.conf.d/zz-nebula-ha-updates: "{{ lookup('nebula.ha.template', 'apt.conf.j2') }}"
      /etc/needrestart/conf.d/zz-nebula-ha.conf: "{{ lookup('nebula.ha.template', 'needrestart.conf.j2') }}"
  tags: [configure, "{{ 'install' | nebula.ha.step_tags }}"]
