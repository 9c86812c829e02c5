---
bugfixes:
  - A front-end whose oned starts slowly, or fails to start, no longer deposes the leader repeatedly. A driver has two minutes to start,
    and a failed start ends at once (workaround ``oned_start``).
  - When ``site`` rolls back ``one_oned_settings`` after a timeout, it no longer calls the new values wrong.
