---
# site.yml cannot run while an interrupted restore keeps oned from starting.
- name: Check for an interrupted restore
  hosts: frontends
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check for the drop-in that prevents oned from starting
      ansible.builtin.stat:
        path: /etc/systemd/system/opennebula.service.d/nebula-restore.conf
      register: __restore_interrupted

# Declared images would take the names of the restored ones, and groups need the images. A cloud whose restore has begun is not healthy.
- name: Deploy the new hosts
  import_playbook: nebula.ha.site
  vars:
    resources_groups: {}
    resources_users: {}
    resources_images: {}
    resources_templates: {}
    health_stage: report
    health_attempts: 1
    health_failures: []
  when:
    - not ansible_check_mode
    - groups['frontends'] | map('extract', hostvars, ['__restore_interrupted', 'stat', 'exists']) | select | list | length == 0

- name: Restore the control plane
  import_playbook: zone.yml

# Neither the cloud's health nor a declared resource may keep the VMs from being restored.
- name: Apply the inventory to the restored cloud
  import_playbook: nebula.ha.site
  vars:
    health_stage: report
    health_attempts: 1
    health_failures: []
  when: not ansible_check_mode
