---
# Puts hosts into maintenance and returns them to service: -e maintain_host=node2, or -e maintain_host=nodes for a whole group. Their VMs
# are live-migrated, and --check shows the targets. For a host whose link loses packets, add -e maintain_bad_link=true.
#
# The first play adds the hosts to the group `maintained`. --limit excludes localhost, so that play may run for any host.
- name: Select the hosts to maintain
  hosts: "{{ 'localhost,all' | nebula.ha.hosts }}"
  connection: local
  run_once: true
  gather_facts: false
  roles:
    - nebula.ha.maintain

- name: Maintain hosts one at a time
  hosts: maintained
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles:
    - role: nebula.ha.maintain
      vars:
        maintain_stage: host
