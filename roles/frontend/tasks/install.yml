---
- name: Install OpenNebula's packages
  nebula.ha.packages:
    name: "{{ frontend_packages }}"
    install_recommends: false
  when: frontend_packages | reject('in', ansible_facts['packages'] | default({})) | length > 0
  tags: [install]
