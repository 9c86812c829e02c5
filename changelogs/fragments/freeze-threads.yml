---
bugfixes:
  - A fenced node freezes a stale VM even if QEMU's main thread is blocked on lost storage.
