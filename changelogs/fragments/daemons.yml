---
minor_changes:
  - >-
    The programs on hosts are updated atomically, so an interrupted run never leaves a mix of two versions. Their commands and units are
    unchanged. Their source is in ``plugins/daemons`` and, like all plugins, licensed under GPL-3.0-or-later.
