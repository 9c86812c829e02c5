---
# Checks after a host's network change in a running cloud. HA is still paused, and resumes automatically after __host_network_pause_s.
- name: Wait until the zone is as healthy as before
  nebula.ha.zone_health:
    host: "{{ __host_network_peer.endpoint | ansible.builtin.urlsplit('hostname') }}"
    port: "{{ __host_network_peer.endpoint | ansible.builtin.urlsplit('port') }}"
    wait: "{{ host_network_wait_s }}"
    missing: "{{ [] if __host_network_zone.healthy else [__host_network_endpoint] | select | list + __host_network_absent }}"
  delegate_to: "{{ __host_network_peer.name }}"
