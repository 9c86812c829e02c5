---
security_fixes:
  - >-
    leader_services - users created by hand or by a directory login kept a ``TOKEN_PASSWORD`` of 31 bits, which protects their
    VMs' OneGate tokens. The API gate now replaces it at once, or the leader within a minute, unless a VM depends on it.
    ``journalctl -u nebula-weak-tokens`` on the leader names those users; see "Rotate passwords" in docs/operate.md.
  - >-
    remove - a leaving load balancer kept its TLS key, the DNS credentials and the ACME keys. They are now deleted. Replace them
    if a host that you removed earlier was not erased.
bugfixes:
  - fireedge - the view ``admin`` and custom views offered snapshots of a service's role, which reported success and did nothing.
