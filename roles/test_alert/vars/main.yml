---
__test_alert_integrations: >-
  {{ (['email'] if 'one_alert_email' | nebula.ha.setting else []) + (['webhook'] if 'one_alert_webhook' | nebula.ha.setting else []) }}
