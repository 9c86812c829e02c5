---
bugfixes:
  - health - a timeout of the web login, HAProxy, a session cache or the zone is confirmed before the cloud is reported as out of service.
  - health - the status page and the HTML report no longer wrap URLs inside the port number.
