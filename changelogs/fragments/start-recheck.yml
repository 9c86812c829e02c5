---
bugfixes:
  - health_agent - after a power cut, a former leader that started more slowly than the other front-ends could skip a committed write
    (``record_skipped``). It now restarts without its uncommitted records.
