---
security_fixes:
  - >-
    A slow or busy client, even one without a login, could delay or stop the requests of all users. The API gate now gives each user a share
    of oned and OneFlow, and the load balancers limit each address and each VM's use of OneGate. Past its share, a client gets a refusal
    that is safe to retry.
minor_changes:
  - >-
    balancer - One address may hold ``balancer_client_connections`` connections, 1,000 by default. Raise it if hundreds of users come
    through one proxy or NAT gateway.
  - balancer - The API gates now apply ``balancer_api_connections``, so set it for the front-ends too.
