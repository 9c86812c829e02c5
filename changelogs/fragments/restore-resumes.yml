---
bugfixes:
  - restore - a restore in place continues after the connection to the repository has dropped.
