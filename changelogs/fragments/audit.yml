---
minor_changes:
  - "``nebula-ha audit`` lists changes, refusals and failed logins from all front-ends, with the user and the client's address."
  - Health reports an API gate that does not respond or cannot write its audit log. Password guessing and undeclared server accounts
    are advice, and guessing raises the alert ``NebulaPasswordGuessing`` at once.
