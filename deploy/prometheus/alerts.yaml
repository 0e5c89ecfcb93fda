# Prometheus alerting rules for licet. Use one job for each cluster, as in scrape.yaml.
# Each alert's `next` annotation says what to do. See also docs/monitoring.md and docs/troubleshooting.md.
# Severities: page (act now), ticket (act today), info (look when you have time).
groups:
  - name: licet-cluster
    rules:
      - alert: LicetNodeDown
        expr: up{job=~"licet.*"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "licet node {{ $labels.instance }} is unreachable"
          description: "Prometheus has not been able to scrape {{ $labels.instance }} for a minute. The cluster keeps working as long as a quorum (a majority of the voting nodes) is up."
          next: "Run `licet status --all`. If the node is running, check the network and Prometheus' metrics token. If it has stopped, find the reason in the last lines of its log (`journalctl -u licet`), and start it. If it is permanently lost, replace it (docs/deploy.md)."
      - alert: LicetNoTargets
        expr: absent(up{job=~"licet.*"}) or (count by (job) (max_over_time(up{job=~"licet.*"}[1h])) unless count by (job) (up))
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "Prometheus has no scrape targets for a licet cluster"
          description: "All of the cluster's targets have disappeared, for example because its pods were deleted. No other alert can fire for that cluster."
          next: "Check whether the nodes are running. If they are, fix the service discovery or the job name, which must start with licet."
      - alert: LicetNoLeader
        expr: sum by (job) (licet_leader) == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} has no leader: users can't check out or release license seats"
          description: "None of the reachable nodes is the leader, so the cluster accepts no writes. Leases don't expire in the meantime, so users who have a seat don't lose it."
          next: "Run `licet status --all` and `licet doctor`. A quorum (a majority of the voting nodes) must be able to reach each other, so start any stopped nodes or fix the network between them. If the quorum is permanently lost, use `licet cluster recover` (docs/backup.md)."
      - alert: LicetQuorumAtRisk
        expr: |
          licet_voters_reachable <= on (job, instance) floor(licet_members{suffrage="voter"} / 2) + 1
          and on (job, instance) licet_members{suffrage="voter"} > 2
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} will stop accepting writes if one more node fails"
          description: "The leader can reach {{ $value }} voting nodes, including itself. That is the minimum for a quorum."
          next: "Run `licet cluster members` to see which node is unreachable. Bring it back or replace it before you restart, upgrade or change any other node."
      - alert: LicetMemberUnreachable
        expr: licet_peer_reachable == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The licet leader can't reach node {{ $labels.peer }}"
          description: "{{ $labels.peer }} has not responded to the leader, {{ $labels.instance }}, for two minutes."
          next: "Run `licet doctor` on both machines to check their ports and certificates. If the node is permanently lost, remove it with `licet cluster remove {{ $labels.peer }}`."
      - alert: LicetNodeNotReady
        expr: licet_ready == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "licet node {{ $labels.instance }} is running but can't serve requests"
          description: "The readiness check (/readyz) of {{ $labels.instance }} has been failing for two minutes."
          next: "Run `licet status` to see the reason. A node that is isolated by a network partition recovers by itself when it can reach the leader again."
      - alert: LicetGracePeriodEnds
        expr: min by (job, site) (licet_grace_period_left_seconds) < 3600
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "Programs at site {{ $labels.site }} start to lose their seats in {{ $value | humanizeDuration }}"
          description: "The site is isolated by a network partition, and its partition grace period is running out."
          next: "Restore the network connection, and tell the site's users to save their work. `licet status` shows how many seats are affected. If the site has lost power and no program is running there, run `licet cluster mark-down {{ $labels.site }}`."
      - alert: LicetLeaderChanges
        expr: max by (job) (increase(licet_leader_changes_total[15m])) > 4
        labels: {severity: ticket}
        annotations:
          summary: "The leader of {{ $labels.job }} keeps changing"
          description: "The leader changed {{ $value | printf \"%.0f\" }} times in 15 minutes. Each change delays writes for a few seconds."
          next: "A late heartbeat triggers an election, so check the network latency (licet_raft_replication_seconds) and the disk latency (licet_boltdb_store_seconds). If the sites are more than 600 ms apart, raise raft.heartbeat_timeout on all nodes."
      - alert: LicetApplyLag
        expr: licet_apply_lag_entries > 1000
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "licet node {{ $labels.instance }} is falling behind in applying writes"
          description: "The node has not yet applied {{ $value }} committed log entries. Stale reads on it return old data, and all other reads have to wait."
          next: "If the node has just restarted, it is replaying its log, so wait. Otherwise check its CPU (licet_apply_seconds) and its disk (licet_trail_lag_rows)."
      - alert: LicetMemberLags
        expr: licet_peer_lag_entries > 1000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "licet node {{ $labels.peer }} is far behind the leader"
          description: "Its log is {{ $value }} entries behind. Beyond raft.trailing_logs (10,240 by default), it has to catch up from a full snapshot."
          next: "Check the node's network connection and disk. If it receives one snapshot after another (licet_raft_replication_seconds with rpc=install_snapshot), stop it, wipe its data directory, start it and run `licet cluster replace {{ $labels.peer }}`."
      - alert: LicetVersionsDiffer
        expr: count by (job) (count by (job, version) (licet_build_info)) > 1
        for: 2h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} is running {{ $value }} different versions of licet"
          description: "An upgrade was started at least two hours ago and has not been finished."
          next: "Run `licet cluster members` to see each node's version, and upgrade the remaining nodes."
      - alert: LicetGossipDegraded
        expr: licet_gossip_health_score > 3
        for: 10m
        labels: {severity: info}
        annotations:
          summary: "licet node {{ $labels.instance }} is slow to respond to gossip"
          description: "Its gossip health score is {{ $value }} (0 is healthy). Nodes only use gossip to discover each other, so reads and writes are not affected."
          next: "Check the node's CPU load. Run `licet doctor` to check that the gossip port is open for UDP and TCP in both directions."

  - name: licet-clock
    rules:
      - alert: LicetClockNotBelieved
        expr: licet_clock_believed == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "The clock of licet node {{ $labels.instance }} disagrees with the other nodes"
          description: "The difference is more than limits.max_clock_skew. While this node is the leader, it rejects all writes."
          next: "Run `licet cluster members` to see which node's clock differs from the rest. Correct that clock, and check its time synchronisation (`chronyc tracking`)."
      - alert: LicetTimeAhead
        expr: max by (job) (licet_time_ahead_seconds) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The cluster time of {{ $labels.job }} is {{ $value | humanizeDuration }} ahead of its nodes' clocks"
          description: "This happens when the clocks were set too far ahead and then corrected. Contracts expire early, and newly borrowed seats may fail verification."
          next: "Check the date on all nodes. If it is correct, run `licet cluster set-clock` to set the cluster time back."
      - alert: LicetClocksJumped
        expr: -min by (job) (licet_time_ahead_seconds) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The clocks of {{ $labels.job }} have jumped {{ $value | humanizeDuration }} ahead"
          description: "The jump would make a contract expire, so the cluster is ignoring it for now. After a day, the cluster accepts the new time."
          next: "Check the date on all nodes, and correct it if it is wrong. If it is correct, run `licet cluster set-clock --forward`."
      - alert: LicetClockOffset
        expr: abs(licet_clock_offset_seconds) > on (job, instance) group_left () (licet_clock_limit_seconds / 5)
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of licet node {{ $labels.peer }} differs from the leader's by {{ $value | printf \"%.1f\" }} s"
          description: "If the difference exceeds limits.max_clock_skew, the node can't act as the leader."
          next: "Check the time synchronisation (`chronyc tracking`) on {{ $labels.peer }} and on the leader, {{ $labels.instance }}."

  - name: licet-storage
    rules:
      - alert: LicetDiskSpaceLow
        expr: licet_disk_free_bytes / licet_disk_size_bytes < 0.1 or licet_disk_free_bytes < 1073741824
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The disk of licet node {{ $labels.instance }} is almost full"
          description: "A node stops when its disk is full. It needs space for its Raft log, two snapshots and the audit trail."
          next: "Free up space on the file system of node.data_dir, or enlarge it. You can archive the oldest files in audit/ elsewhere and lower audit.total_bytes. Never delete anything else in the data directory."
      - alert: LicetDiskFills
        expr: predict_linear(licet_disk_free_bytes[6h], 86400) < 0 and licet_disk_free_bytes / licet_disk_size_bytes < 0.5
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of licet node {{ $labels.instance }} will be full within a day"
          description: "This forecast is based on the last six hours. A node stops when its disk is full."
          next: "Run `du -s *` in the data directory to see what is growing. audit/ is limited by audit.total_bytes; raft.db grows if snapshots fail."
      - alert: LicetDiskSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(licet_boltdb_store_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of licet node {{ $labels.instance }} is slow"
          description: "The p99 latency of writes to the Raft log is {{ $value | printf \"%.2f\" }} s; a few milliseconds is normal. Every write to the cluster waits for the disks of a majority of the nodes."
          next: "Run `licet doctor --config FILE` on that machine to measure the disk. Move node.data_dir to a dedicated disk, away from other write-heavy workloads."
      - alert: LicetMiscounted
        expr: increase(licet_miscounts_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "licet node {{ $labels.instance }} found that its running counts don't match its data"
          description: "The cluster recounts automatically as soon as no node runs an older version. Until then, checkouts may be wrongly granted or denied."
          next: "Run `licet doctor`. If an upgrade is in progress, finish it. Otherwise this is a bug: please report it with the node's log."
      - alert: LicetSnapshotFails
        expr: increase(licet_snapshot_faults_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "licet node {{ $labels.instance }} failed to write a snapshot"
          description: "The node's Raft log keeps growing until a snapshot succeeds."
          next: "Search the node's log for `snapshot`, and check its free disk space."
      - alert: LicetSnapshotOld
        expr: licet_raft_last_index - licet_raft_snapshot_index > 200000
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "licet node {{ $labels.instance }} is overdue for a snapshot"
          description: "Its Raft log has {{ $value }} entries since the last snapshot. A restart has to replay all of them."
          next: "Search the node's log for `snapshot`. Check raft.snapshot_threshold, the number of entries after which a snapshot is due."
      - alert: LicetTrailLags
        expr: licet_trail_lag_rows > 10000
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "licet node {{ $labels.instance }} is falling behind in writing its audit trail"
          description: "{{ $value }} audit entries are not in its files yet. If the backlog keeps growing, the node delays new writes rather than lose entries."
          next: "Check the disk that holds node.data_dir. `licet doctor --config FILE` on that machine measures its speed."
      - alert: LicetHistoryShort
        expr: licet_trail_reach_seconds < licet_trail_wanted_seconds
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "licet node {{ $labels.instance }} has too little space to keep its audit trail for long enough"
          description: "At last week's rate of writes, its audit trail will only reach back {{ $value | humanizeDuration }}. That is less than retention_days, or than a year if there is no age limit."
          next: "Raise audit.total_bytes and restart the node, or lower retention_days to what you need."
      - alert: LicetAuditCopyFails
        expr: licet_audit_copy_failing > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "licet node {{ $labels.instance }} can't copy its audit trail to the {{ $labels.target }} target"
          description: "The entries are waiting in the node's own files. If those exceed audit.total_bytes, the oldest entries are deleted and will be missing from the copy."
          next: "The node's log gives the reason. Check the destination in audit.copy_file or audit.copy_syslog. licet_audit_copy_lag_rows shows how many entries are waiting."
      - alert: LicetAuditCopyLost
        expr: increase(licet_audit_copy_lost_rows_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "licet node {{ $labels.instance }} deleted audit entries before copying them to the {{ $labels.target }} target"
          description: "{{ $value | humanize }} entries are missing from its copy of the audit trail."
          next: "The node's log says which entries are missing. Other nodes may still have them: export them with `licet audit export --after N`, then run `licet audit verify --file` with both files to check that the gap is filled."
      - alert: LicetBackupOld
        expr: time() - max by (job) (licet_backup_timestamp_seconds) > 2 * max by (job) (licet_backup_every_seconds > 0)
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} has no recent backup"
          description: "No node has written a backup for more than twice the backup interval (backup.every)."
          next: "Run `licet doctor` to see why. In the meantime, write a backup by hand with `licet cluster backup FILE`."
      - alert: LicetBackupCopyOld
        # The time is 0 on a node that has never copied a backup.
        expr: |
          time() - max by (job) (licet_backup_copy_timestamp_seconds and licet_backup_copy_enabled == 1)
          > 2 * max by (job) (licet_backup_every_seconds > 0)
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Backups of {{ $labels.job }} are not being copied off its machines"
          description: "No node has ever copied a backup, or none has for more than twice the backup interval (backup.every)."
          next: "Run `licet doctor` to see why, and check backup.copy_dir or backup.copy_command."
      - alert: LicetFileDescriptors
        expr: process_open_fds{job=~"licet.*"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "licet node {{ $labels.instance }} is running out of file descriptors"
          description: "{{ $value | humanizePercentage }} of its file descriptors are in use, usually by connections."
          next: "Raise LimitNOFILE in the systemd unit. Run `ss -tnp` to see which clients are holding connections open."

  - name: licet-expiry
    rules:
      - alert: LicetCertificateExpires
        expr: licet_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "When a node certificate expires, the other nodes reject the node. When an http certificate expires, clients can't connect to its API."
          next: "If the node issues this certificate itself (tls.ca_key), replace its CA as docs/tls.md describes. Otherwise issue a new certificate, replace the old file, and send the node SIGHUP (`systemctl reload licet`). Open connections are not interrupted."
      - alert: LicetCertificateExpiresNow
        expr: licet_certificate_expiry_timestamp_seconds - time() < 2 * 86400
        labels: {severity: page}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within two days"
          description: "Time left: {{ $value | humanizeDuration }}. When a node certificate expires, the other nodes reject the node. When an http certificate expires, clients can't connect to its API."
          next: "If the node issues this certificate itself (tls.ca_key), replace its CA as docs/tls.md describes. Otherwise issue a new certificate now, replace the old file, and send the node SIGHUP (`systemctl reload licet`). Open connections are not interrupted."
      - alert: LicetContractEnds
        expr: max by (job, contract) (licet_contract_end_timestamp_seconds) - time() < 30 * 86400 and max by (job, contract) (licet_contract_end_timestamp_seconds) - time() > 0
        labels: {severity: info}
        annotations:
          summary: "License contract {{ $labels.contract }} expires in {{ $value | humanizeDuration }}, including its grace period"
          description: "When it expires, all of its instances stop working, and its seats can no longer be checked out."
          next: "Get a renewed contract from the vendor, and import it with `licet contract apply FILE`."
      - alert: LicetTokenEnds
        expr: max by (job) (licet_token_end_timestamp_seconds) - time() < 30 * 86400 > 0
        labels: {severity: info}
        annotations:
          summary: "A licet API token expires in {{ $value | humanizeDuration }}"
          description: "Any program that uses the token will then stop working."
          next: "Run `licet doctor` to see which token it is. Create a new one with `licet token create`, deploy it, and revoke the old one."

  - name: licet-service
    rules:
      - alert: LicetErrors
        # Health checks and scrapes neither count as failures, nor hide the failures of other requests.
        expr: |
          sum by (job) (rate(licet_http_request_seconds_count{class="5xx", route!~"GET /(healthz|readyz|metrics)"}[5m]))
            / sum by (job) (rate(licet_http_request_seconds_count{route!~"GET /(healthz|readyz|metrics)"}[5m])) > 0.05
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} are failing"
          description: "These requests get an HTTP status of 500 or above."
          next: "Run `licet status --all` to find unhealthy nodes. licet_http_request_seconds_count by route shows which requests are failing, and licet_command_faults_total by code shows why."
      - alert: LicetWritesSlow
        # Writes that wait during an election or a partition stay in the five-minute window afterwards. So the alert
        # waits for longer than the window, and leaves an outage that is going on to the alerts about nodes.
        expr: >-
          histogram_quantile(0.99, sum by (job, le) (
            rate(licet_propose_seconds_bucket[5m]) unless on (job, instance) licet_ready == 0
          )) > 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Writes to {{ $labels.job }} are slow"
          description: "The p99 latency of writes, such as checkouts, is {{ $value | printf \"%.1f\" }} s."
          next: "Find the slow step: licet_queue_wait_seconds (too many writes), licet_forward_seconds (network to the leader), licet_raft_commit_seconds (replication to followers), licet_boltdb_store_seconds (disks) or licet_apply_seconds (CPU)."
      - alert: LicetOverloaded
        expr: sum by (job, instance) (increase(licet_command_faults_total{code="overloaded"}[5m])) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "licet node {{ $labels.instance }} is overloaded and is rejecting writes"
          description: "In the last five minutes, {{ $value | printf \"%.0f\" }} writes got 503 with Retry-After because the write queue (limits.queue) was full."
          next: "Find the source of the load (licet_http_request_seconds_count by route). Also check whether writes are slow (licet_propose_seconds); the alert LicetWritesSlow says how to find the cause."
      - alert: LicetOutcomesUnknown
        expr: sum by (job) (increase(licet_command_faults_total{code="outcome_unknown"}[15m])) > 20
        labels: {severity: info}
        annotations:
          summary: "{{ $value | printf \"%.0f\" }} writes to {{ $labels.job }} ended with an unknown outcome"
          description: "These writes may or may not have been applied. Clients must retry them with the same Idempotency-Key; licet's own clients do that automatically."
          next: "A few are normal whenever the leader changes. If there are many, check for frequent elections (LicetLeaderChanges) and slow writes (LicetWritesSlow)."

  - name: licet-seats
    rules:
      - alert: LicetQueueStands
        expr: max by (job, pool, product) (licet_pool_tickets_waiting) > 0
        for: 30m
        labels: {severity: info}
        annotations:
          summary: "Requests for {{ $labels.product }} in pool {{ $labels.pool }} have been queueing for 30 minutes"
          description: "{{ $value }} requests are waiting for a seat."
          next: "`licet queue list {{ $labels.pool }}` shows who is waiting, and `licet lease list --pool {{ $labels.pool }}` shows who has the seats. Free a seat with `licet lease revoke`, or enlarge the pool."
      - alert: LicetDenials
        expr: sum by (job, outcome) (increase(licet_commands_total{kind="checkout", outcome!~"ok|queued"}[15m])) > 100
        labels: {severity: info}
        annotations:
          summary: "Many license checkouts are being denied with {{ $labels.outcome }}"
          description: "{{ $value | printf \"%.0f\" }} checkouts were denied with this code in the last 15 minutes."
          next: "`licet audit list --kind checkout --outcome {{ $labels.outcome }}` shows who was denied, and `licet audit show` explains why."
      - alert: LicetNoticesDead
        expr: max by (job) (delta(licet_notice_deliveries{state="dead"}[1h])) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }} failed to deliver notifications"
          description: "In the last hour, licet gave up on delivering some e-mail or webhook notifications."
          next: "`licet settings notification deliveries --state dead` shows the recipients and the errors. Fix the cause, then run `licet settings notification resend dead`."
      - alert: LicetNoticesWait
        expr: min by (job) (min_over_time(licet_notice_deliveries{state="waiting"}[1h])) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Notifications from {{ $labels.job }} have been waiting for delivery for an hour"
          description: "licet retries each delivery for a day, and then gives up."
          next: "`licet settings notification deliveries --state waiting` shows why the last attempt failed. Usually the mail server or the webhook is down, or the leader can't reach it."
      - alert: LicetPoolsStale
        expr: count by (job, server) (min by (job, server, pool) (licet_pool_stale) == 1 and on (job, pool) licet_pool_active == 1)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "licet has no recent data for {{ $value }} pools of the monitored license server {{ $labels.server }}"
          description: "licet doesn't know how many seats are free there, so jobs are waiting and reports leave this period out."
          next: "Check that license server, and the job that runs `licet observe`. `licet doctor` lists the pools. Delete any pool whose feature no longer exists on the server."
      - alert: LicetLicensesEnd
        expr: min by (job, server) (licet_pool_license_end_timestamp_seconds - time() > 0) < 30 * 86400
        labels: {severity: info}
        annotations:
          summary: "Licenses of the monitored license server {{ $labels.server }} expire in {{ $value | humanizeDuration }}"
          description: "That server will then deny checkouts of those licenses."
          next: "`licet doctor` lists the pools. Get a new license file from the vendor, and install it on that server."
      - alert: LicetSeriesOmitted
        expr: max by (job) (licet_pool_series_omitted) > 0
        labels: {severity: info}
        annotations:
          summary: "Some pools of {{ $labels.job }} have no metrics of their own"
          description: "{{ $value }} pool and product pairs exceed the limit of 10,000 (500 for each hosted customer), and are added up under _other."
          next: "For those pools, use `licet pool show`, or export what you need from GET /v1/pools."
