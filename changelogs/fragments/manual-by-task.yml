---
minor_changes:
  - The manual has procedures to replace a dead server, install a guest from an ISO and update an installed collection.
  - Detailed rules have moved from the manual to the roles' READMEs.
