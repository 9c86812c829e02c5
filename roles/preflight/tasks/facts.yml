---
# One call per host. Unreachable or failing hosts do not end the play here: hosts.yml reports them with all other errors.
- name: Gather the host's preflight facts
  nebula.ha.preflight_facts:
    address: "{{ 'one_address' | nebula.ha.setting }}"
    floating_address: "{{ preflight_virtual_ip if 'balancers' in group_names else '' }}"
    share: "{{ preflight_mount_point }}"
    oneadmin_password: "{{ one_oneadmin_password if 'frontends' in group_names else omit }}"
    db_password: "{{ one_db_password if 'frontends' in group_names else omit }}"
    database: "{{ preflight_database }}"
    source: "{{ preflight_source }}"
    groups: "{{ group_names }}"
  register: __preflight_facts
  ignore_unreachable: true
  any_errors_fatal: false
