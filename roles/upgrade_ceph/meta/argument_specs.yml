---
argument_specs:
  main:
    short_description: Upgrade the cloud's own Ceph to the release in one_ceph_repository
    description:
      - Run on all hosts of the cloud in one play, after preflight.
    options:
      upgrade_ceph_wait_s:
        description: Seconds to wait for each restarted daemon, and for a recovery that makes no progress.
        type: int
        default: 900
