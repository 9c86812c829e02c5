---
# Health reads the SMART data of physical disks.
__common_packages: >-
  {{ common_packages + (['chrony'] if common_time_sync | bool else [])
  + (['smartmontools'] if ansible_facts['bare_metal'] | default(false) else []) }}

__common_ca: "{{ common_ca_certificate | trim }}\n"
__common_ca_files: "{{ {'/usr/local/share/ca-certificates/nebula-ha.crt': __common_ca} if common_ca_certificate else {} }}"
__common_chrony_files:
  /etc/chrony/sources.d/nebula-ha.sources: "{{ lookup('nebula.ha.template', 'chrony.sources.j2') }}"
  /etc/systemd/system/chrony.service.d/nebula-ha.conf: "{{ lookup('nebula.ha.template', 'chrony.unit.conf.j2') }}"
  /etc/systemd/system/nebula-clock-wait.service: "{{ lookup('nebula.ha.template', 'nebula-clock-wait.service.j2') }}"
__common_chrony_units:
  chrony: {at_once: true, reload: [/etc/chrony/sources.d/nebula-ha.sources]}
  nebula-clock-wait: {started: false}

__common_other_hosts: "{{ common_hosts | reject('in', [inventory_hostname, common_hostname, 'localhost']) }}"
