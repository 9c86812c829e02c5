---
minor_changes:
  - >-
    balancer - the certificate from the cloud's CA renews itself until the CA ends, so ``site`` no longer has to run every
    month. The next ``site`` signs the certificates in advance with the existing CA. None lasts over 825 days, also with ACME.
  - balancer - a new CA, or a switch from your own certificate to the CA, gives the load balancers new keys.
  - health - ``certificate_not_renewed`` reports a load balancer that has not installed the certificate that is due.
