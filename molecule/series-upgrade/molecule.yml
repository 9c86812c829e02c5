---
# The test double is upgraded from 6.10 to 7.4, and then to an invented series, with a failed migrator and killed runs on the way.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - converge
    - verify
    - destroy
ansible:
  env:
    ONE_SERIES: "6.10"
  playbooks:
    converge: ../default/converge.yml
