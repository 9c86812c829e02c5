---
# Sends a test alert from each front-end, and fails unless the mail server and the webhook accept it.
- name: Send test alerts
  hosts: "{{ 'frontends' | nebula.ha.hosts }}"
  become: true
  gather_facts: false
  roles:
    - nebula.ha.test_alert
