---
# Upgrades OpenNebula to the series in one_version, Debian (-e upgrade_debian=13) or Ceph (-e upgrade_ceph=true) while the VMs run, after
# asking for confirmation (-e upgrade_confirm=true skips that).
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Upgrade Debian, Ceph or OpenNebula
  import_playbook: >-
    upgrade_steps/{{ 'debian' if upgrade_debian is defined else 'ceph' if upgrade_ceph | default(false) | bool else 'series' }}.yml
