---
minor_changes:
  - site - each part of the cloud has a tag, such as ``resources``, and is one phase of the progress output.
  - site - the plays have moved to ``playbooks/site_steps``, which changes ``playbook_dir``. Base an inventory's paths on ``inventory_dir``.
