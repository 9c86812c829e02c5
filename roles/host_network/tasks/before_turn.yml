---
# Checks before a host's network change in a running cloud. HA is not paused yet. __host_network_peer.name is another, running front-end.
- name: Wait until the zone has a quorum without the host
  nebula.ha.zone_health:
    host: "{{ __host_network_peer.endpoint | ansible.builtin.urlsplit('hostname') }}"
    port: "{{ __host_network_peer.endpoint | ansible.builtin.urlsplit('port') }}"
    wait: "{{ host_network_wait_s }}"
    stopping: "{{ __host_network_endpoint | default(omit, true) }}"
    # A reinstalled front-end gets its network before it rejoins.
    missing: "{{ [__host_network_endpoint] | select | list + __host_network_absent }}"
  delegate_to: "{{ __host_network_peer.name }}"
  register: __host_network_zone

- name: Check whether the host runs Ceph
  ansible.builtin.stat:
    path: /etc/ceph/ceph.client.admin.keyring
    get_checksum: false
    get_mime: false
  register: __host_network_ceph
  when: inventory_hostname in 'ceph_hosts' | nebula.ha.staying and host_network_wait_s | int > 0

- name: Wait until Ceph can tolerate the loss of the host
  nebula.ha.ceph_maintenance:
    name: "{{ inventory_hostname }}"
    state: expendable
    wait: "{{ host_network_wait_s }}"
  when: __host_network_ceph.stat.exists | default(false)
