---
bugfixes:
  - >-
    frontend - run OpenNebula's drivers at normal priority (``frontend_driver_nice``). On a busy host, web logins timed out and oned did not
    start.
