---
bugfixes:
  - common - finish an installation that was interrupted while dpkg was unpacking. Every later run failed if a dependency was still missing.
