# Alert rules for Prometheus. They expect the job name `hearsay`. Where targets have a label `node` of their own, as in
# Kubernetes, Prometheus calls ours `exported_node`. `label_replace` puts the name of the node back into `node`.
# The annotation `runbook` names the entry in the manual, relative to the root of the package.
groups:
  - name: hearsay
    rules:
      - alert: HearsayNodeDown
        expr: up{job="hearsay"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Prometheus cannot reach {{ $labels.instance }}'
          description: Start the node again. Clients use the other nodes meanwhile.
          runbook: 'docs/troubleshooting.md#a-node-does-not-answer'
      - alert: HearsayNodeNotRunning
        expr: label_replace(hearsay_node_state{state="running"} == 0, "node", "$1", "exported_node", "(.+)")
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Node {{ $labels.node }} is not running normally'
          description: '`hearsay status` shows its state and the reason.'
          runbook: 'docs/troubleshooting.md#a-node-is-not-ready'
      - alert: HearsayMemberDead
        expr: max by (job) (hearsay_members{status="dead"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Dead members: {{ $value }}'
          description: Tombstones stay until the member returns, or until they exceed the backlog budget. If it is permanently gone, run `hearsay forget NAME`. Forgetting a member that still runs can create a second set of voters. `hearsay status --all` shows the name.
          runbook: 'docs/troubleshooting.md#a-member-is-dead-or-has-stopped'
      - alert: HearsayMemberUnreachable
        expr: label_replace(hearsay_members_unreachable > 0, "node", "$1", "exported_node", "(.+)")
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Node {{ $labels.node }} reaches live members neither directly nor through a relay'
          description: Writes still replicate, but votes and acknowledgements between these nodes fail. `hearsay doctor` shows the names.
          runbook: 'docs/troubleshooting.md#a-member-is-reached-neither-directly-nor-through-a-relay'
      - alert: HearsayDisk
        expr: label_replace(hearsay_disk_state{state="ok"} == 0, "node", "$1", "exported_node", "(.+)")
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The disk of node {{ $labels.node }} is slow, full or has failed'
          description: Writes at this node wait or fail. `hearsay status` shows the state of the disk.
          runbook: 'docs/troubleshooting.md#a-disk-is-slow-full-or-has-failed'
      - alert: HearsayClock
        expr: label_replace(hearsay_clock_state{state="ok"} == 0, "node", "$1", "exported_node", "(.+)")
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The clock of node {{ $labels.node }} is wrong'
          description: The node refuses writes. Synchronize its clock with NTP.
          runbook: 'docs/troubleshooting.md#a-node-refuses-writes-because-of-its-clock'
      # An offset is too low by the travel time of a heartbeat, so only positive values show a wrong clock.
      - alert: HearsayClockSkew
        expr: max by (job) (hearsay_clock_offset_seconds) > 1
        labels: { severity: warning }
        annotations:
          summary: 'The clocks of the nodes differ by {{ $value | humanizeDuration }}'
          description: Redis locks and other values with a ttl may expire this much too early. `hearsay doctor` shows which clock is wrong. Synchronize it with NTP.
          runbook: 'docs/troubleshooting.md#a-clock-is-ahead-or-behind'
      - alert: HearsayNoQuorum
        expr: label_replace(hearsay_voter_quorum == 0, "node", "$1", "exported_node", "(.+)")
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'Node {{ $labels.node }} finds no quorum of the voters'
          description: Leases, Redis locks and agreed calls fail at this node. `hearsay doctor` shows which voters are missing, and what to do.
          runbook: 'docs/troubleshooting.md#there-is-no-quorum'
      # A single voter never tolerates a failure, so it causes no alert.
      - alert: HearsayQuorumAtRisk
        expr: label_replace(hearsay_voter_failures_tolerated == 0 and hearsay_voter_quorum == 1 and hearsay_voters > 1, "node", "$1", "exported_node", "(.+)")
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Node {{ $labels.node }} loses the quorum if one more voter fails'
          description: Start the missing voter, or replace it. `hearsay doctor` shows how.
          runbook: 'docs/troubleshooting.md#a-voter-is-not-alive-or-does-not-vote'
      # A node that restarts while a member is absent has no bound on its staleness.
      - alert: HearsayStale
        expr: label_replace(hearsay_staleness_seconds > 60 or ((hearsay_keys + Inf) unless hearsay_staleness_seconds), "node", "$1", "exported_node", "(.+)")
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'Reads at node {{ $labels.node }} may be {{ if lt $value 1e12 }}{{ $value | humanizeDuration }}{{ else }}arbitrarily{{ end }} old'
          description: The node may lack recent writes, usually because a member is silent. `hearsay members` and `hearsay doctor` show the cause.
          runbook: 'docs/troubleshooting.md#reads-may-be-stale'
      - alert: HearsaySlowWrites
        expr: label_replace(histogram_quantile(0.99, sum by (job, node, exported_node, le) (rate(hearsay_write_duration_seconds_bucket[5m]))) > 1, "node", "$1", "exported_node", "(.+)")
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'One in a hundred writes at node {{ $labels.node }} takes more than a second'
          description: Check the sync latency of the log, the event loop delay, and writes that wait for other members.
          runbook: 'docs/troubleshooting.md#writes-are-slow'
      # A node that evicts keys is always nearly full, and needs no warning for that.
      - alert: HearsayMemoryHigh
        expr: label_replace((hearsay_memory_used_bytes / hearsay_memory_limit_bytes > 0.8) unless on (job) (hearsay_evicted_keys_total > 0), "node", "$1", "exported_node", "(.+)")
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Node {{ $labels.node }} uses {{ $value | humanizePercentage }} of the memory limit'
          description: At the limit, writes that add data are refused. Run `hearsay memory` to see which prefixes use it, and delete keys or raise the limit.
          runbook: 'docs/troubleshooting.md#memory-is-nearly-full-or-writes-are-refused'
      - alert: HearsayMemoryFull
        expr: label_replace(hearsay_memory_state{state="ok"} == 0 or ignoring (state) increase(hearsay_memory_refused_writes_total[2m]) > 0, "node", "$1", "exported_node", "(.+)")
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Node {{ $labels.node }} has reached the memory limit'
          description: Writes that add data are refused. Delete keys, or raise memoryBytesMax. `hearsay status` shows which member has the smallest limit.
          runbook: 'docs/troubleshooting.md#memory-is-nearly-full-or-writes-are-refused'
      - alert: HearsayBacklogHigh
        expr: label_replace(hearsay_backlog_bytes / hearsay_backlog_budget_bytes > 0.8 and hearsay_stable_time_lag_seconds > 30 and hearsay_members_out_of_sync == 0, "node", "$1", "exported_node", "(.+)")
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The backlog of node {{ $labels.node }} uses {{ $value | humanizePercentage }} of its budget'
          description: The node will soon stop keeping deleted and expired entries for a lagging member. `hearsay status` shows which one.
          runbook: 'docs/troubleshooting.md#the-backlog-waits-for-a-member'
      - alert: HearsayMemberOutOfSync
        expr: label_replace(hearsay_members_out_of_sync > 0, "node", "$1", "exported_node", "(.+)")
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Members that node {{ $labels.node }} reports as out of sync: {{ $value }}'
          description: A member catches up by itself once it is reachable and has disk space. If it is permanently gone, run `hearsay forget NAME`. Forgetting a member that still runs can create a second set of voters. `hearsay status` shows the name.
          runbook: 'docs/troubleshooting.md#a-member-is-out-of-sync'
      - alert: HearsayHeap
        expr: label_replace(hearsay_heap_used_ratio > 0.85, "node", "$1", "exported_node", "(.+)")
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The heap of node {{ $labels.node }} is nearly full'
          description: The process crashes when it is full. Raise the limit with NODE_OPTIONS=--max-old-space-size=MIB.
          runbook: 'docs/troubleshooting.md#the-heap-is-nearly-full'
      - alert: HearsayCertificate
        expr: label_replace(hearsay_certificate_expiry_time_seconds - time() < 7 * 86400, "node", "$1", "exported_node", "(.+)")
        labels: { severity: warning }
        annotations:
          summary: 'The certificate of node {{ $labels.node }} expires in {{ $value | humanizeDuration }}'
          description: Renew the files. The node reloads them without a restart.
          runbook: 'docs/troubleshooting.md#a-certificate-or-token-expires'
