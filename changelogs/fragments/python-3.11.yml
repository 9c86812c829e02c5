---
breaking_changes:
  - Hosts need Python 3.11 or later, which all supported systems have. Preflight refuses a host that still runs Debian 11 or Ubuntu 22.04.
