---
bugfixes:
  - sunstone - a piece of an upload that is refused is deleted at once.
