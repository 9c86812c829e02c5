---
# Deploy OpenNebula 7.4 with default settings on separate hosts, twice. Check the zone, and save the snapshot that other
# scenarios start from.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - converge
    - idempotence
    - verify
    - side_effect
    - destroy
