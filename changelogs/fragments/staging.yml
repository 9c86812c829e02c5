---
bugfixes:
  - frontend - an image, upload or ``oneimage restore`` that would fill a host's disk is refused, and its files are deleted.
  - fireedge - an uploaded file is deleted as soon as it has been copied or its upload is aborted.
  - health_agent - a leader whose disk is full hands over to a front-end with free space.
