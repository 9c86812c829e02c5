---
# The collection as a user gets it: built, installed from the tarball, and run by its name from an empty directory.
scenario:
  test_sequence:
    - dependency
    - destroy
    - create
    - verify
    - destroy
ansible:
  env:
    NEBULA_SNAPSHOT: converged
