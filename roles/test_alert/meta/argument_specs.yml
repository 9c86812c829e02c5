---
argument_specs:
  main:
    short_description: Send a test alert from each front-end
    description:
      - Fails unless the mail server and the webhook accept the alert. Needs the role monitoring.
    options:
      test_alert_timeout_s:
        description: Seconds to wait for the delivery. The webhook gets at most 120.
        type: int
        default: 90
