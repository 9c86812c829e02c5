---
__test_alert_integrations: "{{ 'integrations' | nebula.ha.monitoring_config | from_json }}"
