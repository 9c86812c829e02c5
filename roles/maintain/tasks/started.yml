---
# site has started the services of all its hosts. An entry that stayed would make a host's next failure pass for planned.
- name: Record the end of the maintenance of the hosts that are in service
  nebula.ha.maintenance_record:
    host: "{{ __maintain_endpoint | ansible.builtin.urlsplit('hostname') }}"
    port: "{{ __maintain_endpoint | ansible.builtin.urlsplit('port') }}"
    name: "{{ ansible_play_hosts }}"
    state: started
    wait: 10
  register: __maintain_started
  failed_when: false # the health report follows
  when:
    - not ansible_check_mode
    - inventory_hostname in (maintain_frontends | map(attribute='name') | select('in', ansible_play_hosts) | list)[:1]

- name: Report that the record is not updated
  ansible.builtin.debug:
    msg: "Status may still list a host as in maintenance, because the zone's record is not updated: {{ __maintain_started.msg }}"
  when: __maintain_started.msg is defined
