---
# Verify a cloud on separate hosts: the firewall, TLS, the leader's services, declared resources and the web interface.
# Its hosts drift from the inventory and are repaired, and a web host and a node are added and removed under load.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify
    - verify browser
    - verify drift
    - verify added
    - verify fireedge
    - destroy
ansible:
  env:
    NEBULA_SNAPSHOT: converged
