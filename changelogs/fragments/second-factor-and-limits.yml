---
breaking_changes:
  - >-
    API gate - the password of an account with a second factor bypassed that factor in the API, in OneFlow and on the status
    page. These now want a login token from such an account. **Before you run site**, have its owner create one in the web
    interface, under Settings and Security, and use it instead of the password in scripts and the CLI. oneadmin's password
    still works from the cloud's hosts. With a second factor, oneadmin cannot open the status page while the zone is down.
