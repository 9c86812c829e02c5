---
# All gates may restart together, because connections wait in their sockets.
- name: Install and start the API gate
  nebula.ha.service:
    packages: "{{ api_gate_packages }}"
    files: "{{ __api_gate_code | combine(__api_gate_files) }}"
    units:
      nebula-api-gate.socket:
        at_once: true
        restart: [/etc/systemd/system/nebula-api-gate.socket]
      nebula-api-gate:
        at_once: true
        restart: ["{{ __api_gate_launcher }}", /etc/nebula-ha/api-gate.json, /etc/systemd/system/nebula-api-gate.service]
    stopped: "{{ [] if __api_gate_redirects else ['nebula-api-redirect'] }}"
  register: __api_gate_service
  tags: "{{ 'install configure service' | nebula.ha.step_tags }}"

# The role nft_table has the tags install, configure and service.
- name: Redirect users' connections to the API gate
  ansible.builtin.import_role:
    name: nebula.ha.nft_table
    rolespec_validate: false
  vars:
    nft_table_name: api_redirect
    nft_table_description: Redirect users from oned and OneFlow to the API gate
    nft_table_rules: "{{ lookup('nebula.ha.template', 'redirect.nft.j2') }}"
    nft_table_hook: prerouting
    nft_table_priority: dstnat
  when: __api_gate_redirects
