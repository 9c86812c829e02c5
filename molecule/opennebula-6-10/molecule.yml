---
# OpenNebula 6.10 with the Ruby Sunstone, on the hosts of `default`. The tests of `default`, `separate-hosts` and
# `control-plane-failover` run on it. No snapshot is taken.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - converge
    - verify ../default/tests
    - verify ../separate-hosts/tests
    - verify ../separate-hosts/browser
    - verify ../separate-hosts/drift
    - verify ../control-plane-failover/tests
    - verify ../control-plane-failover/others
    - destroy
ansible:
  env:
    ONE_SERIES: "6.10"
  playbooks:
    converge: ../default/converge.yml
