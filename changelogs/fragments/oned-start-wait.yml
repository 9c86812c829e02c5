---
bugfixes:
  - The playbooks ``maintain`` and ``restore`` wait five minutes for oned to start, like ``site``, instead of two.
