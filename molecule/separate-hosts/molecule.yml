---
# Verify a cloud on separate hosts: the firewall, TLS, the leader's services, declared resources and the web interface.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify
    - verify browser
    - verify fireedge
    - destroy
ansible:
  env:
    NEBULA_SNAPSHOT: converged
