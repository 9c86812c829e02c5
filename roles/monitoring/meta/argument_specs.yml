---
argument_specs:
  main:
    short_description: Run continuous health checks with Prometheus, Alertmanager and a status page
    description:
      - Runs on all hosts of the cloud. Without the variables that enable monitoring, it only stops the services of an earlier run.
    options:
      monitoring_retention_days:
        description: Days for which Prometheus keeps metrics.
        type: int
        default: 31
      monitoring_retention_mb:
        description: Disk space in MiB beyond which Prometheus deletes the oldest metrics.
        type: int
        default: 1024
      monitoring_memory_limit_mb:
        description: Memory in MiB beyond which systemd restarts Prometheus.
        type: int
        default: 1024
