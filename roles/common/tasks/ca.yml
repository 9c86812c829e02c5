---
- name: Replace the cloud's CA in the system's trust store
  nebula.ha.service:
    files: "{{ __common_ca_files }}"
