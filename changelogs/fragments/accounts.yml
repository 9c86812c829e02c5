---
minor_changes:
  - resources - add ``one_groups`` and ``one_users``, with administrators, quotas, and the networks, images and templates
    that a group may use. ``UNAME`` and ``GNAME`` give a declared resource an owner.
