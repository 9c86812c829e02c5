---
minor_changes:
  - >-
    monitoring - a Slack, Discord, Telegram or Microsoft Teams URL in ``one_alert_webhook`` gets Alertmanager's integration for it,
    and preflight reports URLs that need an adapter. If your own Power Automate or Logic Apps workflow parses Alertmanager's JSON, set
    ``one_alert_format`` to ``webhook``.
  - monitoring - add ``one_smtp_port`` and ``one_smtp_hello``. Webhooks and the heartbeat use ``one_http_proxy``.
bugfixes:
  - monitoring - the heartbeat stops while no alert can be delivered. The front-ends test the mail settings without sending mail.
  - monitoring - Alertmanager greets the mail server with a full name or an address literal.
  - preflight - refuse ``smtps://`` with a port other than 465, on which Alertmanager would not use TLS.
