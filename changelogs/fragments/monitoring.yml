---
major_changes:
  - A mail address with its SMTP server, or a webhook, starts continuous health checks with Prometheus, Alertmanager and a status page at
    ``/status/``. ``one_prometheus_servers`` starts the exporters for a site's own Prometheus. See ``docs/monitoring.md``.
minor_changes:
  - The playbook ``nebula.ha.test_alert`` checks that alerts are delivered.
