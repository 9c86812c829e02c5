---
# Used by the `sunstone` and `fireedge` roles. Copies the files in __web_credentials from one of __web_servers to each web host that is not
# a front-end.
#
# The front-ends are probed from a web host, so that one that is down does not fail the play.
- name: Find a reachable front-end
  ansible.builtin.wait_for:
    host: "{{ __web_server.endpoint | ansible.builtin.urlsplit('hostname') }}"
    port: "{{ __web_server.endpoint | ansible.builtin.urlsplit('port') }}"
    timeout: 3
  loop: "{{ __web_servers }}"
  loop_control:
    loop_var: __web_server
    label: "{{ __web_server.name }}"
    break_when: __web_probe.state is defined
  register: __web_probe
  failed_when: false
  check_mode: false
  run_once: true

- name: Read the web interface's credentials on a front-end
  nebula.ha.zone_credentials:
    names: "{{ __web_credentials }}"
  delegate_to: "{{ __web_reachable | default(__web_servers | map(attribute='name'), true) | first }}"
  run_once: true
  register: __web_credential_files
  no_log: true
  vars:
    __web_reachable: >-
      {{ __web_probe.results | selectattr('state', 'defined') | map(attribute='__web_server.name') }}

- name: Write the web interface's credentials
  nebula.ha.zone_credentials:
    files: "{{ __web_credential_files.files }}"
  no_log: true
  when: inventory_hostname not in __web_servers | map(attribute='name')
