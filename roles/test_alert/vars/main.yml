---
__test_alert_integrations: "{{ 'integrations' | nebula.ha.monitoring_config | from_json }}"
__test_alert_receivers: >-
  {{ ['the mail server'] * ('email' in __test_alert_integrations) + ['the webhook'] * (__test_alert_integrations != ['email']) }}
# The module returns the time only for an alert that every receiver has accepted.
__test_alert_senders: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('__test_alert_result.seconds', 'defined')
  | map(attribute='inventory_hostname') | list }}
__test_alert_skipped: "{{ ansible_play_hosts_all | reject('in', __test_alert_senders) | list }}"
