---
# The packages leave the web interface running with the earlier release's code.
- name: Restart the web interface with the new release
  nebula.ha.unit_started:
    name: "{{ __frontend_web_unit }}"
    state: restarted
    fail_on_crash_loop: true

- name: Wait until the updated web interface accepts a login
  nebula.ha.web_login:
    address: "{{ __frontend_web.address }}"
    port: "{{ __frontend_web.port }}"
    wait: "{{ frontend_health_timeout_s }}"
