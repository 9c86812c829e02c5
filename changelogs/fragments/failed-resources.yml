---
minor_changes:
  - resources - a declared resource that fails no longer stops ``site``, which reports it at the end. The next run retries it.
bugfixes:
  - preflight - warn about Sunstone's trusted networks only if the cloud has Ruby Sunstone.
