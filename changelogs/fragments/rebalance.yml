---
minor_changes:
  - >-
    frontend, resources - C(one_rebalance) (C(balance) or C(pack), default C(off)) rebalances running VMs with OneDRS and live migration on
    OpenNebula 7.4. Switching it on or off restarts oned on one front-end at a time.
