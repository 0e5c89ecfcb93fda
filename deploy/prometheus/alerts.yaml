# Alerts for licet. One job for each cluster: see scrape.yaml. `next` says what to do; docs/monitoring.md and docs/recovery.md have more.
# severity: page (somebody has to act now), ticket (today), info (look when there is time).
groups:
  - name: licet-cluster
    rules:
      - alert: LicetNodeDown
        expr: up{job=~"licet.*"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Prometheus could not read {{ $labels.instance }} for a minute. The others go on while a majority of the voters is up."
          next: "Run `licet status --all`. If the node runs, look at the link and at the token for metrics; if not, at its log's last lines, and start it. If it is gone for good, replace it."
      - alert: LicetNoTargets
        expr: absent(up{job=~"licet.*"}) or (count by (job) (max_over_time(up{job=~"licet.*"}[1h])) unless count by (job) (up))
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "Prometheus knows no node of a licet cluster"
          description: "All its targets have disappeared, as pods do that are deleted. No other alert can fire for them."
          next: "See whether the nodes run. If they do, correct the service discovery, or the job's name."
      - alert: LicetNoLeader
        expr: sum by (job) (licet_leader) == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} has no leader: nothing can be checked out or returned"
          description: "No node that answers leads. Leases stand still meanwhile, so that no holder loses a seat by it."
          next: "Run `licet status --all` and `licet doctor`. A majority of the voters has to reach each other: start nodes, or repair the links between them. If a majority is lost for good, see docs/recovery.md."
      - alert: LicetQuorumAtRisk
        expr: |
          licet_voters_reachable <= on (job, instance) floor(licet_members{suffrage="voter"} / 2) + 1
          and on (job, instance) licet_members{suffrage="voter"} > 2
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }}: one more node that fails stops all writes"
          description: "The leader reaches {{ $value }} voters, itself included: just a majority."
          next: "Run `licet cluster members` to see who is missing, and bring it back, or replace it, before anything else is done to the cluster."
      - alert: LicetMemberUnreachable
        expr: licet_peer_reachable == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The leader does not reach {{ $labels.peer }}"
          description: "{{ $labels.peer }} has not answered {{ $labels.instance }} for two minutes."
          next: "Run `licet doctor` on both: it checks the port and the certificates. If the member is gone for good, remove it with `licet cluster remove {{ $labels.peer }}`."
      - alert: LicetNodeNotReady
        expr: licet_ready == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} runs and can't serve"
          description: "/readyz of {{ $labels.instance }} has said no for two minutes."
          next: "Run `licet status`: it says why. A node that is cut off becomes ready by itself when it reaches the leader again."
      - alert: LicetLeaderChanges
        expr: max by (job) (increase(licet_leader_changes_total[15m])) > 4
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} changes its leader again and again"
          description: "{{ $value | printf \"%.0f\" }} changes in 15 minutes. Each one holds writes up for about a second."
          next: "Look at round trips (licet_raft_replication_seconds) and disks (licet_boltdb_store_seconds): a heartbeat that is late costs the office. For far sites raise raft.heartbeat_timeout and raft.election_timeout on all nodes."
      - alert: LicetApplyLag
        expr: licet_apply_lag_entries > 1000
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not keep up with applying"
          description: "{{ $value }} committed entries are not in its state: stale reads there are old, linearizable ones wait."
          next: "Look at its processor and its disk: licet_apply_seconds, licet_trail_lag_rows. After a restart it replays its log; then wait."
      - alert: LicetMemberLags
        expr: licet_peer_lag_entries > 5000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.peer }} is far behind the leader"
          description: "Its log lacks {{ $value }} entries. Beyond raft.trailing_logs (10,240) it has to take a whole snapshot."
          next: "Look at the link to it and at its disk. If it takes one snapshot after the other (licet_raft_replication_seconds of install_snapshot), stop it, wipe its data directory, start it, and run `licet cluster replace` with its id."
      - alert: LicetVersionsDiffer
        expr: count by (job) (count by (job, version) (licet_build_info)) > 1
        for: 2h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} runs {{ $value }} versions"
          description: "An upgrade was begun two hours ago and not finished."
          next: "Run `licet cluster members` to see which node runs what, and finish the upgrade."
      - alert: LicetGossipDegraded
        expr: licet_gossip_health_score > 3
        for: 10m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} answers gossip late"
          description: "Its health score is {{ $value }}. Gossip only finds nodes; writes and reads go on."
          next: "Look at its processor, and whether the gossip port is open for UDP and TCP in both directions: `licet doctor`."

  - name: licet-clock
    rules:
      - alert: LicetClockNotBelieved
        expr: licet_clock_believed == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not trust its clock"
          description: "The others' clocks contradict its own. It stamps nothing, and refuses writes while it leads."
          next: "Set the clock of the node that `licet cluster members` shows apart from the others, and see to its time service (`chronyc tracking`)."
      - alert: LicetTimeAhead
        expr: max by (job) (licet_time_ahead_seconds) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The time of {{ $labels.job }} is {{ $value | humanizeDuration }} ahead of its nodes' clocks"
          description: "Contracts end early, and new borrows may not verify."
          next: "Check the date on the nodes. If it is right, run `licet cluster set-clock`."
      - alert: LicetClocksJumped
        expr: -min by (job) (licet_time_ahead_seconds) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The clocks of {{ $labels.job }} have jumped {{ $value | humanizeDuration }} ahead"
          description: "That would end a contract, so the cluster keeps its own time. After a day it believes the clocks."
          next: "Check the date on the nodes, and correct it if it is wrong. If it is right, run `licet cluster set-clock --forward`."
      - alert: LicetClockOffset
        expr: abs(licet_clock_offset_seconds) > on (job, instance) group_left () (licet_clock_limit_seconds / 5)
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.peer }} is {{ $value | printf \"%.1f\" }} s from the leader's"
          description: "Beyond limits.max_clock_skew the node would not be let lead."
          next: "See to the time service of {{ $labels.peer }}, and of {{ $labels.instance }}, with which it is compared: `chronyc tracking`."

  - name: licet-storage
    rules:
      - alert: LicetDiskSpaceLow
        expr: licet_disk_free_bytes / licet_disk_size_bytes < 0.1 or licet_disk_free_bytes < 1073741824
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
          description: "A node whose disk is full stops. The log, two snapshots and the audit trail need room."
          next: "Make room on the file system of node.data_dir: copy old files of the audit trail away and lower audit.total_bytes, or enlarge it. Never delete anything else in the data directory."
      - alert: LicetDiskFills
        expr: predict_linear(licet_disk_free_bytes[6h], 86400) < 0 and licet_disk_free_bytes / licet_disk_size_bytes < 0.5
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a day"
          description: "As it went for six hours."
          next: "Find out what grows: `du -s` in the data directory. audit/ is bounded by audit.total_bytes, raft.db grows where snapshots fail."
      - alert: LicetDiskSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(licet_boltdb_store_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow"
          description: "One write of the log in a hundred takes more than {{ $value | printf \"%.2f\" }} s; some milliseconds are usual. Every write to the cluster waits for a majority of the disks."
          next: "Run `licet doctor --config FILE` there: it measures. Put node.data_dir on a disk of its own, without neighbours that write much."
      - alert: LicetMiscounted
        expr: increase(licet_miscounts_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} found that its counts differ from its data"
          description: "The cluster counts anew by itself, once no node runs an older version. Until then, requests may be granted or refused wrongly."
          next: "Run `licet doctor`. If an upgrade is under way, finish it. Otherwise this is a bug: please report it with the node's log."
      - alert: LicetSnapshotFails
        expr: increase(licet_snapshot_faults_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} could not write a snapshot"
          description: "The log grows until one succeeds."
          next: "Look for `snapshot` in its log, and at the space of its disk."
      - alert: LicetSnapshotOld
        expr: licet_raft_last_index - licet_raft_snapshot_index > 200000
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The log of {{ $labels.instance }} is long"
          description: "{{ $value }} entries since the last snapshot: a restart has to replay them all."
          next: "Look for `snapshot` in its log; raft.snapshot_threshold says after how many entries one is due."
      - alert: LicetTrailLags
        expr: licet_trail_lag_rows > 10000
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} writes its audit trail late"
          description: "{{ $value }} rows are not in its files yet. Before the state forgets them, the node waits."
          next: "Look at the disk of node.data_dir: `licet doctor --config FILE` measures it."
      - alert: LicetHistoryShort
        expr: licet_trail_reach_seconds < licet_trail_wanted_seconds
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has too little room for its history"
          description: "At the rate of the last week, its audit trail will reach back only {{ $value | humanizeDuration }}."
          next: "Raise audit.total_bytes and restart the node, or set retention_days to what you need."
      - alert: LicetAuditCopyFails
        expr: licet_audit_copy_failing > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} can't copy its audit trail ({{ $labels.target }})"
          description: "Rows wait in its files. Beyond audit.total_bytes the oldest give way and are missing in the copy."
          next: "Its log says why. Look at what audit.copy_file or audit.copy_syslog names; licet_audit_copy_lag_rows says how many rows wait."
      - alert: LicetAuditCopyLost
        expr: increase(licet_audit_copy_lost_rows_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} had no more rows to copy ({{ $labels.target }})"
          description: "{{ $value | humanize }} rows are not in its copy of the audit trail."
          next: "Its log says which. Other nodes may have them: `licet audit export --after N` asks for them, `licet audit verify --file` with both files shows whether the gap is filled."
      - alert: LicetBackupOld
        expr: time() - max by (job) (licet_backup_timestamp_seconds) > 2 * max by (job) (licet_backup_every_seconds > 0)
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} has no recent backup"
          description: "No node has written one for twice backup.every."
          next: "`licet doctor` says why. Meanwhile write one with `licet cluster backup FILE`."
      - alert: LicetBackupCopyOld
        expr: time() - max by (job) (licet_backup_copy_timestamp_seconds > 0) > 2 * max by (job) (licet_backup_every_seconds > 0)
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The backups of {{ $labels.job }} no longer leave its machines"
          description: "No node has copied one for twice backup.every."
          next: "`licet doctor` says why."
      - alert: LicetFileDescriptors
        expr: process_open_fds{job=~"licet.*"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} runs out of file descriptors"
          description: "{{ $value | humanizePercentage }} of them are open, most of them connections."
          next: "Raise LimitNOFILE of the service; find out which clients hold connections open: `ss -tnp`."

  - name: licet-expiry
    rules:
      - alert: LicetCertificateExpires
        expr: licet_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          description: "From then on the others refuse the node (certificate node), or clients the API (certificate http)."
          next: "Issue a new certificate, put it in place of the old one, and send the node SIGHUP. Connections in use go on."
      - alert: LicetCertificateExpiresNow
        expr: licet_certificate_expiry_timestamp_seconds - time() < 2 * 86400
        labels: {severity: page}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} ends within two days"
          description: "{{ $value | humanizeDuration }} are left."
          next: "Renew it now, as LicetCertificateExpires says."
      - alert: LicetContractEnds
        expr: max by (job, contract) (licet_contract_end_timestamp_seconds) - time() < 30 * 86400 and max by (job, contract) (licet_contract_end_timestamp_seconds) - time() > 0
        labels: {severity: info}
        annotations:
          summary: "Contract {{ $labels.contract }} ends in {{ $value | humanizeDuration }}, grace included"
          description: "All its instances stop then, and its pools serve nothing any more."
          next: "Get the vendor's next revision and import it: `licet contract apply FILE`."
      - alert: LicetTokenEnds
        expr: max by (job) (licet_token_end_timestamp_seconds) - time() < 30 * 86400 > 0
        labels: {severity: info}
        annotations:
          summary: "An API token expires in {{ $value | humanizeDuration }}"
          description: "Whatever uses it stops working then."
          next: "`licet doctor` names it. Make a new one, hand it out, and revoke the old one."

  - name: licet-service
    rules:
      - alert: LicetErrors
        expr: |
          sum by (job) (rate(licet_http_request_seconds_count{class="5xx"}[5m]))
            / sum by (job) (rate(licet_http_request_seconds_count[5m])) > 0.05
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} fail"
          description: "They are answered with a status of 500 or above."
          next: "licet_http_request_seconds_count by route and licet_command_faults_total by code show which and why; `licet status --all` shows who is wrong."
      - alert: LicetWritesSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(licet_propose_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Writes to {{ $labels.job }} are slow"
          description: "One in a hundred takes more than {{ $value | printf \"%.1f\" }} s."
          next: "Compare where the time goes: licet_queue_wait_seconds (too many writes), licet_forward_seconds (the link), licet_raft_commit_seconds (followers), licet_boltdb_store_seconds (disks), licet_apply_seconds (processor)."
      - alert: LicetOverloaded
        expr: sum by (job, instance) (increase(licet_command_faults_total{code="overloaded"}[5m])) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} turned writes away"
          description: "{{ $value | printf \"%.0f\" }} in five minutes found limits.queue writes waiting, and were answered 503 with Retry-After."
          next: "Find out who sends so many (licet_http_request_seconds_count by route), and whether writes are slow: see LicetWritesSlow."
      - alert: LicetOutcomesUnknown
        expr: sum by (job) (increase(licet_command_faults_total{code="outcome_unknown"}[15m])) > 20
        labels: {severity: info}
        annotations:
          summary: "{{ $value | printf \"%.0f\" }} writes to {{ $labels.job }} ended without an outcome"
          description: "Their clients have to send them again with the same Idempotency-Key; licet's own do."
          next: "A few go with each change of leader. With many, look at LicetLeaderChanges and LicetWritesSlow."

  - name: licet-seats
    rules:
      - alert: LicetQueueStands
        expr: max by (job, pool, product) (licet_pool_tickets_waiting) > 0
        for: 30m
        labels: {severity: info}
        annotations:
          summary: "Somebody has waited for {{ $labels.product }} in pool {{ $labels.pool }} for half an hour"
          description: "{{ $value }} tickets wait."
          next: "`licet queue list {{ $labels.pool }}` and `licet lease list --pool {{ $labels.pool }}` show who waits and who has the seats; `licet lease revoke` frees one, a larger pool all."
      - alert: LicetDenials
        expr: sum by (job, outcome) (increase(licet_commands_total{kind="checkout", outcome!~"ok|queued"}[15m])) > 100
        labels: {severity: info}
        annotations:
          summary: "Many checkouts are denied: {{ $labels.outcome }}"
          description: "{{ $value | printf \"%.0f\" }} in 15 minutes."
          next: "`licet audit list --kind checkout --outcome {{ $labels.outcome }}` shows whose, and `licet audit show` why."
      - alert: LicetNoticesDead
        expr: max by (job) (delta(licet_notice_deliveries{state="dead"}[1h])) > 0
        labels: {severity: info}
        annotations:
          summary: "Somebody was not told by {{ $labels.job }}"
          description: "Notices by mail or to a webhook were given up within the last hour."
          next: "`licet settings notification deliveries --state dead` says to whom and why; `licet settings notification resend dead` sends them again once that is mended."
      - alert: LicetNoticesWait
        expr: min by (job) (min_over_time(licet_notice_deliveries{state="waiting"}[1h])) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Notices of {{ $labels.job }} have not reached a receiver for an hour"
          description: "They are tried again for a day, and are given up then."
          next: "`licet settings notification deliveries --state waiting` says why the last attempt failed: as a rule the mail server or the webhook is down, or the leader can't reach it."
      - alert: LicetPoolsStale
        expr: count by (job, server) (min by (job, server, pool) (licet_pool_stale) == 1 and on (job, pool) licet_pool_active == 1)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} pools of the watched server {{ $labels.server }} are stale"
          description: "licet doesn't know what is free there, so jobs wait and reports leave the time out."
          next: "Check that server, and the job that runs `licet observe`. `licet doctor` names the pools; delete those whose feature is gone for good."
      - alert: LicetSeriesOmitted
        expr: max by (job) (licet_pool_series_omitted) > 0
        labels: {severity: info}
        annotations:
          summary: "Not every pool of {{ $labels.job }} has figures of its own"
          description: "{{ $value }} products of pools beyond the first 1,000 are told together as _other."
          next: "For those pools ask `licet pool show`, or export what you need from GET /v1/pools."
