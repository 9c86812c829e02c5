---
bugfixes:
  - module_utils - functions and classes under their released import paths accept their released arguments again.
    ``built_modules`` stays removed.
  - The target ``make run-tools`` no longer needs ``flock`` and ``sha256sum``, which macOS lacks.
