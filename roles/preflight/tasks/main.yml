---
# inventory.yml validates the inventory, hosts.yml checks the hosts, clocks.yml and storage.yml recheck the clocks and CephFS, and
# release.yml only reads the hosts' release. The file is chosen at parse time, which saves one task result per host.
- name: Check the inventory or the hosts
  ansible.builtin.import_tasks: "{{ preflight_stage }}.yml"
  tags: [always]
