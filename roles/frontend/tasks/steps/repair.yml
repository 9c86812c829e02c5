---
# Repairs files while oned keeps running. A later step restarts the servers that must reread them.
- name: Read the credentials that most front-ends have
  nebula.ha.zone_credentials:
  delegate_to: "{{ step.credentials_from }}"
  run_once: true
  register: __frontend_credentials
  no_log: true
  when: step.credentials | length > 0

- name: Repair differing credentials of oneadmin
  nebula.ha.zone_credentials:
    files: "{{ __frontend_credentials.files }}"
  no_log: true
  when: inventory_hostname in step.credentials

- name: Repair SERVER_ID in oned.conf
  nebula.ha.oned_conf:
    path: /etc/one/oned.conf
    settings:
      FEDERATION:
        SERVER_ID: "{{ step.ids[inventory_hostname] }}"
  when: inventory_hostname in step.ids

- name: Enable oned at boot
  nebula.ha.unit_started:
    name: opennebula
    wait: "{{ __one_oned_start_s }}"
    enabled: true
  when: inventory_hostname in step.enable
