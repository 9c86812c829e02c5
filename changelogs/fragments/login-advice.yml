---
bugfixes:
  - health - when no web host responds on 7.4, the advice for the failed login names FireEdge's log instead of that of 6.10.
