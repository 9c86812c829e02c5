---
minor_changes:
  - http_proxy - ``one_http_proxy`` and ``one_no_proxy`` set one HTTP proxy for apt, image downloads, backups to S3 and alerts.
bugfixes:
  - vm_failover - fence agents never inherit proxy variables.
