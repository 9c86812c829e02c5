---
__memcached_files:
  /etc/memcached.conf: "{{ lookup('nebula.ha.template', 'memcached.conf.j2') }}"
  /etc/systemd/system/memcached.service.d/nebula-ha.conf: "{{ lookup('nebula.ha.template', 'unit.conf.j2') }}"

__memcached_turns: "{{ '__memcached_service' | nebula.ha.turns(memcached_hosts | reverse) }}"
