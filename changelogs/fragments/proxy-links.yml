---
security_fixes:
  - http_proxy - refuses a ``.curlrc`` that oneadmin has linked to another user's file, instead of giving oneadmin a copy of that file.
