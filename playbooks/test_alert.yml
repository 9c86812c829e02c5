---
# Sends a test alert from each front-end, and fails unless the mail server and the webhook accept it.
- name: Send test alerts
  hosts: frontends
  become: true
  gather_facts: false
  tasks:
    - name: Run the role test_alert
      ansible.builtin.import_role:
        name: nebula.ha.test_alert
        rolespec_validate: false
