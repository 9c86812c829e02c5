---
# Sends a test alert from each front-end, and fails unless the mail server and the webhook accept it.
- name: Load the inventory
  import_playbook: shared_steps/inventory.yml

- name: Send test alerts
  hosts: "{{ 'frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  roles:
    - nebula.ha.test_alert
