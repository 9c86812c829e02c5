---
minor_changes:
  - >-
    ``service`` and ``text_files`` set owners and modes, and accept ``secret_files`` and ``directories``.
    They no longer write file contents to the host's journal, and correcting only an owner or mode no longer restarts a service.
security_fixes:
  - >-
    ``text_blocks`` no longer follows a user's symbolic link to another user's file. A link in place of oneadmin's ``authorized_keys`` could
    give oneadmin a copy of any file.
