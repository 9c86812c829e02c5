---
bugfixes:
  - balancer - a certificate and its key replace the installed ones only after HAProxy has accepted them.
  - preflight - certificate files that HAProxy cannot load are rejected with the cause, such as a missing line break or a reversed chain.
  - balancer, secrets - new certificates are backdated by one day, so hosts accept them if the controller's clock is ahead.
