# Prometheus alert rules for the metrics of `farshore observe --listen`. See docs/tasks/monitoring.md.
#
# A state is exported as a number, and the HELP line of its metric lists the codes.
# Each `runbook` is the heading of farshore's manual that says what to do.
groups:
  - name: farshore-regions
    rules:
      # 6 is DOWN, which already includes the hold (verdict.hold).
      - alert: FarshoreRegionDown
        expr: farshore_region_verdict == 6
        labels:
          severity: critical
        annotations:
          summary: 'Region {{ $labels.region }} ({{ $labels.role }}) is down.'
          description: 'Run "farshore status" for the evidence, the loss and the next step.'
          runbook: docs/on-call/runbook.md#1-look

      # 2 is SUSPECT.
      - alert: FarshoreRegionSuspect
        expr: farshore_region_verdict == 2
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: 'Region {{ $labels.region }} is silent, but not yet confirmed down.'
          description: 'Wait for the hold to pass. Do not fail over yet.'
          runbook: docs/on-call/symptoms.md#suspect

      # 4 is PARTITION.
      - alert: FarshoreRegionPartitioned
        expr: farshore_region_verdict == 4
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Region {{ $labels.region }} is alive, but cut off from the other regions.'
          description: 'Repair the link. A failover would cause split brain.'
          runbook: docs/on-call/symptoms.md#partition

      # 3 is FLAPPING.
      - alert: FarshoreRegionFlapping
        expr: farshore_region_verdict == 3
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Region {{ $labels.region }} fails and recovers repeatedly.'
          description: 'Check its network links before you decide on a failover.'
          runbook: docs/on-call/symptoms.md#flapping

      # 5 is UNREACHABLE-FROM-HERE, and 8 is UNKNOWN. A blind observer has its own alert.
      - alert: FarshoreRegionUnreachable
        expr: |
          (farshore_region_verdict == 5 or farshore_region_verdict == 8)
          unless ignoring (region, role) (farshore_own_link == 7 or farshore_own_connections_up == 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The observer cannot see region {{ $labels.region }}.'
          description: "Check the observer's network and credentials. Do not fail over."
          runbook: docs/on-call/symptoms.md#blind-unreachable-from-here-or-unknown

      # 1 is DEGRADED.
      - alert: FarshoreRegionDegraded
        expr: farshore_region_verdict == 1 unless ignoring (region, role) farshore_own_connections_up == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Region {{ $labels.region }} is degraded.'
          description: 'Run "farshore status" to see which server, link or probe fails.'
          runbook: docs/on-call/symptoms.md#degraded

      # A gateway to a silent region drains nothing either. Verdicts 2 to 6 have alerts of their own.
      - alert: FarshoreLinkCongested
        expr: farshore_link_congested == 1 unless ignoring (from, to, region, role) (farshore_region_verdict >= 2 <= 6)
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The link from {{ $labels.from }} to {{ $labels.to }} is congested.'
          description: 'Messages wait 5 s or longer on a gateway connection, so requests across it time out.'
          runbook: docs/on-call/symptoms.md#congested

      # 1 to 3 are no responders, timeout and error. One region that accepts the write is enough,
      # if its result is recent: the last result through a dead region stays.
      - alert: FarshoreWritesFailing
        expr: |
          count without (via, stream) (farshore_write_result >= 1 <= 3)
          unless count without (via, stream) (farshore_write_result == 0 and farshore_write_age_seconds < 30)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'No region accepts writes to {{ $labels.subject }}.'
          description: 'The write probe fails through every region.'
          runbook: docs/on-call/symptoms.md#no-writes

  # The kinds that are left out have rules of their own.
  - name: farshore-problems
    rules:
      - alert: FarshoreProblem
        expr: |
          farshore_problem{severity="critical",kind!~"region|old-region|quorum.*|stream-quorum|no-writes|two-writers|jobs-taken|dns.*"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The problem {{ $labels.kind }} {{ $labels.subject }} is critical.'
          description: 'Run "farshore status" for its cause and the next step.'
          runbook: docs/reference/problems.md#kinds
      - alert: FarshoreProblemWarning
        expr: |
          farshore_problem{
            severity="warning",
            kind!~"region|old-region|quorum.*|survival|stream-quorum|dns.*|link-congested|mirrors|kubernetes|check|watchers|no-writes|unfinished",
            kind!~"misplaced|consumer-stopped|clients-waiting|writes-erased|writes-unknown|wrong-reads|stream-moved|unprotected|no-mirror|observer"
          } == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The warning {{ $labels.kind }} {{ $labels.subject }} has lasted for ten minutes.'
          description: 'Run "farshore status" for its cause, or name it in verdict.accept.'
          runbook: docs/reference/problems.md#kinds

  - name: farshore-jetstream
    rules:
      - alert: FarshoreMetaQuorumLost
        expr: |
          farshore_domain_has_quorum == 0
          or ignoring (region) farshore_meta_has_quorum == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The JetStream meta group has no quorum.'
          description: 'Streams and consumers cannot be created or changed, so no mirror can be promoted.'
          runbook: docs/on-call/symptoms.md#the-meta-group-has-no-quorum

      - alert: FarshoreMetaQuorumEnding
        expr: farshore_meta_rescue_alarm == 1
        labels:
          severity: critical
        annotations:
          summary: 'The JetStream meta quorum ends with its rescue, within 5 minutes.'
          description: 'Start one more JetStream server in the standby now. Afterwards no client can declare a stream or consumer.'
          runbook: docs/on-call/symptoms.md#the-quorum-ends

      - alert: FarshoreMetaQuorumAtRisk
        expr: |
          farshore_meta_survives_loss == 0
          and ignoring (role) farshore_region_verdict{role="primary"}
          unless ignoring (region) farshore_meta_two_regions_accepted == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'The meta group would lose its quorum with region {{ $labels.region }}.'
          description: 'Start the servers that are down, add an arbiter in a third region, or see what "farshore check" offers.'
          runbook: docs/on-call/symptoms.md#the-meta-group-has-no-quorum

      # Only a stretch cluster has this metric.
      - alert: FarshoreStreamsWithoutQuorum
        expr: farshore_streams_without_quorum > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Streams without a quorum: {{ $value }}.'
          description: 'These streams accept no writes until enough of their replicas are back.'
          runbook: docs/variants/other-topologies.md#stretch-cluster

      - alert: FarshoreTwoWriters
        expr: farshore_stream_alarm{kind="TWO WRITERS"} == 1
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.stream }} in account {{ $labels.account }} had two writers when a region returned.'
          description: 'A lock may have had two holders. Restart the applications that hold locks there.'
          runbook: docs/on-call/symptoms.md#the-harm-of-a-return

      - alert: FarshoreJobsTaken
        expr: farshore_stream_alarm{kind="JOBS TAKEN"} == 1
        labels:
          severity: critical
        annotations:
          summary: 'The mirror of work queue {{ $labels.stream }} in account {{ $labels.account }} has taken jobs.'
          description: 'No worker gets those jobs. Run "farshore status" for the commands that return them.'
          runbook: docs/variants/special-streams.md#jobs-that-a-mirror-took

      - alert: FarshoreStreamAlarm
        expr: farshore_stream_alarm{kind!~"TWO WRITERS|JOBS TAKEN"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Stream {{ $labels.stream }} in account {{ $labels.account }} has the alarm {{ $labels.kind }}.'
          description: 'Run "farshore status" for the details.'
          runbook: docs/on-call/symptoms.md#stream-alarms

  - name: farshore-replication
    rules:
      # The objective is objectives.rpo in farshore's configuration. A blind observer's figure only grows.
      - alert: FarshoreRpoExceeded
        expr: farshore_loss_rpo_seconds > farshore_objective_rpo_seconds unless farshore_own_connections_up == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'A failover would lose {{ $value | humanizeDuration }} of messages, more than the RPO.'
          description: 'Run "farshore status" to see which mirrors lag.'
          runbook: docs/on-call/symptoms.md#a-mirrors-state

      # The limit is objectives.lag_warn in farshore's configuration.
      - alert: FarshoreMirrorLagging
        expr: |
          farshore_mirror_lag_seconds
          > ignoring (account, stream, region, origin) group_left farshore_objective_lag_warn_seconds
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Mirror {{ $labels.stream }} in account {{ $labels.account }} lags by {{ $value | humanizeDuration }}.'
          description: 'Check the link between the regions, and the load on the standby.'
          runbook: docs/on-call/symptoms.md#a-mirrors-state

      # 2 is STALLED, and 3 is ASLEEP (in its reconnect back-off).
      - alert: FarshoreMirrorStalled
        expr: farshore_mirror_state == 2 or farshore_mirror_state == 3
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Mirror {{ $labels.stream }} in account {{ $labels.account }} is not replicating.'
          description: 'Check the link and the disks of the standby. "farshore plan nudge" ends a back-off.'
          runbook: docs/on-call/symptoms.md#a-mirrors-state

      # 2 is STALLED, and 3 is ASLEEP.
      - alert: FarshoreSourceStalled
        expr: farshore_source_state == 2 or farshore_source_state == 3
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Stream {{ $labels.stream }} receives nothing from its source {{ $labels.origin }}.'
          description: 'Check the link between the regions.'
          runbook: docs/on-call/symptoms.md#a-mirrors-state

      - alert: FarshoreStreamsWithoutMirror
        expr: farshore_streams_without_mirror > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Streams without a mirror in the standby: {{ $value }}.'
          description: 'Create the mirrors, or list the streams in objectives.accept_loss.'
          runbook: docs/on-call/symptoms.md#a-mirrors-state

      - alert: FarshoreLossUnknown
        expr: farshore_loss_unknown_mirrors > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Mirrors whose loss is unknown: {{ $value }}.'
          description: 'The RPO alert does not cover these mirrors.'
          runbook: docs/on-call/symptoms.md#a-mirrors-state

  - name: farshore-failover
    rules:
      # 3 is SPLIT BRAIN, and 6 is STALE COPY.
      - alert: FarshoreSplitBrain
        expr: farshore_region_moved == 3 or farshore_region_moved == 6
        labels:
          severity: critical
        annotations:
          summary: 'Split brain: region {{ $labels.region }} still serves streams that were failed over.'
          description: 'Keep clients away from the region, and run "farshore status".'
          runbook: docs/on-call/symptoms.md#the-states-of-a-returning-region

      - alert: FarshoreSplitBrainWrites
        expr: farshore_region_moved_strays_messages > 0
        labels:
          severity: warning
        annotations:
          summary: 'Writes that region {{ $labels.region }} accepted after the failover: {{ $value }}.'
          description: 'These messages exist only in that region. Run "farshore plan reconcile".'
          runbook: docs/on-call/runbook.md#5-the-morning-after

      - alert: FarshoreWatcherDown
        expr: farshore_watcher_up == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'The watcher of server {{ $labels.server }} is dead or hung.'
          description: 'Its links can fill the disk. Restart "farshore gate watch" beside that server.'
          runbook: docs/on-call/symptoms.md#the-observer-or-a-watcher-has-failed

      # 4 is UNSERVED.
      - alert: FarshoreFencedNotPromoted
        expr: farshore_region_moved == 4
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Streams of region {{ $labels.region }} are fenced, and no mirror has taken over.'
          description: 'Writes to these streams fail. Resume the run, or unfence the streams.'
          runbook: docs/on-call/symptoms.md#a-run-stopped

  - name: farshore-dns
    rules:
      - alert: FarshoreDnsPointsAtDeadRegion
        expr: |
          farshore_dns_points_to
          and ignoring (name, type, provider, role) farshore_region_verdict == 6
        labels:
          severity: critical
        annotations:
          summary: 'DNS record {{ $labels.name }} points at region {{ $labels.region }}, which is down.'
          description: 'Fail over the streams, and then flip DNS.'
          runbook: docs/on-call/runbook.md#1-look

      # A run moves the streams shortly before DNS.
      - alert: FarshoreDnsNoWrites
        expr: farshore_dns_no_writes == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'DNS record {{ $labels.name }} sends clients to a region that accepts no writes.'
          description: 'Run "farshore status" for the cause and the next step.'
          runbook: docs/reference/dns.md#clients-without-writes

      # 4 is EMPTY.
      - alert: FarshoreDnsRecordMissing
        expr: farshore_dns_verdict == 4
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'DNS record {{ $labels.name }} ({{ $labels.type }}) is missing from an authoritative server.'
          description: 'Restore the record.'
          runbook: docs/guide/dns.md#states

      # 1 is a warning, and 3 is unknown.
      - alert: FarshoreDnsRecordUnhealthy
        expr: farshore_dns_status == 1 or farshore_dns_status == 3
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'DNS record {{ $labels.name }} is inconsistent, points at an unhealthy region, or cannot be read.'
          description: 'Run "farshore status" for the answers of each server.'
          runbook: docs/guide/dns.md#states

  - name: farshore-kubernetes
    rules:
      # 1 is a warning, 2 is critical, and 3 is unknown.
      - alert: FarshoreKubernetesApiDown
        expr: farshore_kubernetes_status{part="api"} == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'The Kubernetes API server of region {{ $labels.region }} is not ready or does not respond.'
          description: 'Repair the control plane. A failover cannot scale the workloads of this region.'
          runbook: docs/tasks/kubernetes.md#the-api-server-in-the-verdict

      - alert: FarshoreKubernetesNodesNotReady
        expr: farshore_kubernetes_status{part="nodes"} == 1 or farshore_kubernetes_status{part="nodes"} == 2
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Region {{ $labels.region }} has nodes that are not ready, or only cordoned nodes.'
          description: 'Run "kubectl get nodes" in that cluster.'
          runbook: docs/tasks/kubernetes.md#findings

      - alert: FarshoreKubernetesWorkloadsUnhealthy
        expr: farshore_kubernetes_status{part=~"workloads|gateways"} == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'Workloads or gateways in region {{ $labels.region }} are not ready, or differ from those of the primary.'
          description: 'Run "farshore check" for the details.'
          runbook: docs/tasks/kubernetes.md#workloads

      - alert: FarshoreKubernetesBackupUnhealthy
        expr: farshore_kubernetes_status{part="velero"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'In region {{ $labels.region }}, the last Velero backup is too old, has failed or is not visible.'
          description: 'Run "farshore check" for the details.'
          runbook: docs/tasks/kubernetes.md#velero

      - alert: FarshoreKubernetesArgoCdUnhealthy
        expr: farshore_kubernetes_status{part="argocd"} == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'Argo CD in region {{ $labels.region }} is out of sync, unhealthy, paused or at another revision.'
          description: 'Run "farshore check" for the details.'
          runbook: docs/tasks/kubernetes.md#argo-cd

      - alert: FarshoreKubernetesSecretsUnhealthy
        expr: farshore_kubernetes_status{part="external_secrets"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'ExternalSecrets in region {{ $labels.region }} are not ready, stale or missing.'
          description: 'Run "farshore check" for the details.'
          runbook: docs/tasks/kubernetes.md#external-secrets

      # One alert for each cluster, and none while FarshoreKubernetesApiDown explains it.
      - alert: FarshoreKubernetesUnknown
        expr: |
          count without (part) (farshore_kubernetes_status == 3)
          unless ignoring (part) farshore_kubernetes_status{part="api"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The observer cannot read all of the Kubernetes cluster of region {{ $labels.region }}.'
          description: 'Run "farshore status" for the reason, and compare the roles with "farshore config rbac".'
          runbook: docs/tasks/kubernetes.md#ages-and-failed-lists

  # These need `farshore observe --check-interval`. A result has been confirmed by a second check, so they need no `for`.
  - name: farshore-readiness
    rules:
      # 2 is STOP. One cause fails several checks, which make one alert.
      - alert: FarshoreNotReady
        expr: count without (check) (farshore_readiness_result == 2)
        labels:
          severity: critical
        annotations:
          summary: 'A failover would not work.'
          description: 'Run "farshore check" for each problem and its fix.'
          runbook: docs/tasks/monitoring.md#lost-readiness

      # 1 is WARN, and 3 is UNKNOWN. Silence a warning that you accept by its label `check`.
      - alert: FarshoreReadinessAtRisk
        expr: |
          (farshore_readiness_result == 1 or farshore_readiness_result == 3)
          unless ignoring (check) farshore_readiness_result == 2
        labels:
          severity: warning
        annotations:
          summary: 'A failover is at risk: the check {{ $labels.check }} does not pass.'
          description: 'Run "farshore check" for the problem and its fix.'
          runbook: docs/tasks/monitoring.md#lost-readiness

      # The check is overdue, has been paused for a day, or is not switched on.
      - alert: FarshoreCheckStopped
        expr: |
          (farshore_readiness_age_seconds > 2 * farshore_readiness_interval_seconds + 300 unless farshore_readiness_paused == 1)
          or farshore_readiness_age_seconds > 86400
          or (farshore_own_link unless farshore_readiness_age_seconds)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The observer does not check whether a failover would work.'
          description: 'Start it with --check-interval 5m. If it has that option, run "farshore status" and "farshore check".'
          runbook: docs/tasks/monitoring.md#lost-readiness

  - name: farshore-observer
    rules:
      # A deployment that reported within the last day has stopped, or none reports at all.
      - alert: FarshoreObserverAbsent
        expr: |
          (count by (config) (last_over_time(farshore_info[1d])) unless count by (config) (farshore_info))
          or on () absent(farshore_info)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'No farshore observer reports{{ with $labels.config }} for {{ . }}{{ end }}.'
          description: 'The other farshore alerts cannot fire. Check the service and its scrape target.'
          runbook: docs/on-call/symptoms.md#the-observer-or-a-watcher-has-failed

      # 7 is BLIND. An observer that has no connection is blind too, unless it knows that a region is DOWN (6).
      - alert: FarshoreObserverBlind
        expr: |
          farshore_own_link == 7
          or (farshore_own_connections_up == 0 unless ignoring (region, role) farshore_region_verdict == 6)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'The observer cannot connect or log in anywhere, so the state of every region is unknown.'
          description: "Check the observer's network, and whether its view login has expired. Do not fail over."
          runbook: docs/on-call/symptoms.md#blind-unreachable-from-here-or-unknown

      # 3 is ALIVE.
      - alert: FarshoreObserverNotSaving
        expr: farshore_observer_state != 3
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'No observer saves the state that a failover needs.'
          description: 'Check the standby, the bucket FARSHORE_STATE and the observe login with "farshore check".'
          runbook: docs/on-call/symptoms.md#the-observer-or-a-watcher-has-failed

      # 3 is FAILING.
      - alert: FarshoreObserverNotRecording
        expr: farshore_observer_recording == 3
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The observer cannot write its recording.'
          description: 'Check the free space and the permissions of recording.folder.'
          runbook: docs/on-call/symptoms.md#the-observer-or-a-watcher-has-failed

      - alert: FarshoreObserverDroppingData
        expr: increase(farshore_dropped_events[15m]) > 0 or increase(farshore_overflow_rows[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: 'The observer has dropped data, so its view may be incomplete.'
          description: "Check that the observer has enough CPU, and that the deployment is within farshore's limits."
          runbook: docs/on-call/symptoms.md#the-observer-or-a-watcher-has-failed

      - alert: FarshoreWebhookFailing
        expr: farshore_webhook_up == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The observer cannot post to the webhook {{ $labels.webhook }}.'
          description: 'Read the lines about the webhook in the output of the observer, and run "farshore notify test".'
          runbook: docs/tasks/monitoring.md#delivery
