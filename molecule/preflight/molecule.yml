---
# Invalid inventories are rejected before anything is changed. There are no hosts, because none may be contacted.
scenario:
  test_sequence:
    - dependency
    - verify
