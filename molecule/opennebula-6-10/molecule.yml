---
# OpenNebula 6.10 with the Ruby Sunstone, on the hosts of `default`. The first run is killed and the second completes it. The tests of
# `default`, `separate-hosts` and `control-plane-failover` follow. No snapshot is taken.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify killed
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
