---
# A VM is restarted after a crash, and after its node loses power. GUESTS_WHOLE=1 (make test-all) adds all other tests, of which
# `pytest -m core` selects the main cases.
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
