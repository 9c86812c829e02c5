---
minor_changes:
  - The manual explains each health code, and has procedures for a full Ceph pool, a new disk, consoles, public addresses
    and earlier versions of a file.
