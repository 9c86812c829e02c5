---
bugfixes:
  - preflight - the check of the shared storage waited without a timeout if a FUSE mount was unresponsive.
