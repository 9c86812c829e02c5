---
# Written by nebula.ha.monitoring. For Prometheus 2.42 or later.
#
# An alert's labels hold no messages, because a changed message would be a new alert. Its annotations look them up.
#
# A series that ends while Prometheus is down stays visible for five minutes, so the rules read only recent samples.
groups:
  - name: nebula-health
    interval: 5s
    rules:
      # Every front-end evaluates the whole cloud. The one that has done so for longest knows the most history.
      - record: nebula:reporter
        expr: bottomk by (cloud) (1, nebula_observing_since_seconds and last_over_time(nebula_observing_since_seconds[15s]))
      - record: nebula:isolated
        expr: nebula_isolated and last_over_time(nebula_isolated[15s])
      - record: nebula:problem
        expr: >-
          nebula_problem{covered="false"} and last_over_time(nebula_problem[15s])
          and on (cloud, instance) last_over_time(nebula:reporter[1s])
      - record: nebula:host_failed
        expr: >-
          nebula_host_failed and last_over_time(nebula_host_failed[15s])
          and on (cloud, instance) last_over_time(nebula:reporter[1s])
      - record: nebula:vm_restarted
        expr: >-
          nebula_vm_restarted and last_over_time(nebula_vm_restarted[15s])
          and on (cloud, instance) last_over_time(nebula:reporter[1s])

      - alert: NebulaHostFailed
        expr: max by (cloud, host) (last_over_time(nebula:host_failed[1s]))
        keep_firing_for: 20s
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.host }} has failed"
          history: >-
            {{ range printf "last_over_time(nebula:host_failed{cloud=%q,host=%q}[1s])"
            $labels.cloud $labels.host | query }}{{ .Labels.history }}{{ end }}
          description: |-
            {{ range printf "last_over_time(nebula:host_failed{cloud=%q,host=%q}[1s])"
            $labels.cloud $labels.host | query }}{{ .Labels.history }}

            {{ .Labels.problems }}{{ end }}

      - alert: NebulaQuorumLost
        expr: max by (cloud, host) (last_over_time(nebula:isolated[1s]))
        for: 40s
        labels:
          severity: fatal
        annotations:
          summary: "{{ $labels.host }} reaches no quorum of the front-ends"
          description: >-
            {{ $labels.host }} cannot reach
            {{ range printf "last_over_time(nebula:isolated{cloud=%q,host=%q}[1s])"
            $labels.cloud $labels.host | query }}{{ .Labels.unreachable }}{{ end }}.
            Unless it is cut off itself, the cloud accepts no changes and restarts no VMs. Check the hosts' power and network.

      # The delays outlast an election, a rolling restart and a maintenance window.
      - alert: NebulaOutage
        expr: max by (cloud, host, code, subject, severity) (last_over_time(nebula:problem{severity="fatal"}[1s]))
        for: 75s
        keep_firing_for: 30s
        annotations: &problem
          summary: >-
            {{ with printf "last_over_time(nebula:problem{cloud=%q,host=%q,code=%q,subject=%q}[1s])"
            $labels.cloud $labels.host $labels.code $labels.subject | query -}}
            {{ . | first | label "message" | printf "%.120s" }}{{ end }}
          description: |-
            {{ range printf "last_over_time(nebula:problem{cloud=%q,host=%q,code=%q,subject=%q}[1s])"
            $labels.cloud $labels.host $labels.code $labels.subject | query -}}
            {{ .Labels.message }}
              {{ .Labels.action }} [{{ .Labels.code }}]
            {{ end }}

      - alert: NebulaProblem
        expr: max by (cloud, host, code, subject, severity) (last_over_time(nebula:problem{severity="warning"}[1s]))
        for: 3m
        keep_firing_for: 1m
        annotations: *problem

      - alert: NebulaAdvice
        expr: >-
          max by (cloud, host, code, subject, severity)
          (last_over_time(nebula:problem{severity="advice",code!~"password_guessing|allow_list_recording"}[1s]))
        for: 1h
        keep_firing_for: 30m
        annotations: *problem

      # Only advice to health, so that it fails no playbook, but it cannot wait for an hour.
      - alert: NebulaPasswordGuessing
        expr: max by (cloud, host, code, subject) (last_over_time(nebula:problem{code="password_guessing"}[1s]))
        keep_firing_for: 30m
        labels:
          severity: warning
        annotations: *problem

      # The delay lets NebulaHostFailed take over the restarts of a failover.
      - alert: NebulaVmRestarted
        expr: max by (cloud, host, vm) (last_over_time(nebula:vm_restarted[1s]))
        for: 45s
        labels:
          severity: warning
        annotations:
          summary: "VM {{ $labels.vm }} was restarted"
          description: |-
            {{ range printf "last_over_time(nebula:vm_restarted{cloud=%q,vm=%q}[1s])"
            $labels.cloud $labels.vm | query }}{{ .Labels.message }}
            {{ end }}  It had stopped unexpectedly, or with its host. For the cause, run on the leader: journalctl -u nebula-vm-failover

      - alert: NebulaMonitoringDown
        expr: max by (cloud) (up{job="nebula-health"}) == 0
        for: 3m
        labels:
          severity: fatal
        annotations:
          summary: No front-end reports the cloud's health
          description: Run the playbook nebula.ha.health, and on a front-end systemctl status nebula-exporter.

      # Fires while there is quorum and alerts can be delivered. The receiver outside the cloud raises an alarm when it stops.
      - alert: NebulaHeartbeat
        expr: >-
          max by (cloud) (last_over_time(nebula:reporter[1s]) unless on (cloud, instance) last_over_time(nebula:isolated[1s])
          unless on (cloud, instance) last_over_time(nebula_alerts_undeliverable[15s]) == 1)
        annotations:
          summary: The cloud's monitoring works
          description: This alert is sent to one_heartbeat_url.

  - name: nebula-hosts
    rules:
      - alert: NebulaDiskFull
        expr: >-
          min by (cloud, host, mountpoint) (label_replace(
          node_filesystem_avail_bytes{job="nebula-node"} / node_filesystem_size_bytes < 0.05 and node_filesystem_readonly == 0,
          "host", "$1", "instance", "(.*)"))
        for: 10m
        keep_firing_for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.host }} is nearly full"
          description: >-
            {{ $labels.mountpoint }} on {{ $labels.host }} has {{ $value | humanizePercentage }} free.
            Delete files or enlarge the file system.
