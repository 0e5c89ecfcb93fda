# Each test checks that an alert is quiet at first and fires later. Some also check the rendered annotations.
# `make prometheus` runs them with promtool. Time starts at 0.
rule_files:
  - alerts.yaml
evaluation_interval: 1m
tests:
  - name: LicetNodeDown
    interval: 1m
    input_series:
      - {series: 'up{job="licet",instance="a:1"}', values: '1x5 0x20'}
    promql_expr_test:
      - {eval_time: 2m, expr: 'ALERTS{alertname="LicetNodeDown", alertstate="firing"}', exp_samples: []}
      - eval_time: 8m
        expr: 'ALERTS{alertname="LicetNodeDown", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetNodeDown",alertstate="firing",severity="page",instance="a:1",job="licet"}', value: 1}]
  - name: LicetNoTargets
    interval: 1m
    input_series:
      - {series: 'up{job="licet",instance="a:1"}', values: '1x5 stale'}
      - {series: 'up{job="licet-lab",instance="b:1"}', values: '1x20 stale'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetNoTargets", alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LicetNoTargets", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetNoTargets",alertstate="firing",severity="page",job="licet"}', value: 1}]
      - eval_time: 2h
        expr: 'ALERTS{alertname="LicetNoTargets", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetNoTargets",alertstate="firing",severity="page"}', value: 1}]
  - name: LicetNoLeader
    interval: 1m
    input_series:
      - {series: 'licet_leader{job="licet",instance="a:1"}', values: '1x5 0x20'}
      - {series: 'licet_leader{job="licet",instance="b:1"}', values: '0x30'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="LicetNoLeader", alertstate="firing"}', exp_samples: []}
      - eval_time: 8m
        expr: 'ALERTS{alertname="LicetNoLeader", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetNoLeader",alertstate="firing",severity="page",job="licet"}', value: 1}]
  - name: LicetQuorumAtRisk
    interval: 1m
    input_series:
      - {series: 'licet_members{job="licet",instance="a:1",suffrage="voter"}', values: '3x30'}
      - {series: 'licet_peer_reachable{job="licet",instance="a:1",peer="lyon"}', values: '1x30'}
      - {series: 'licet_peer_reachable{job="licet",instance="a:1",peer="replica"}', values: '1x30'}
      - {series: 'licet_voters_reachable{job="licet",instance="a:1"}', values: '3x5 2x25'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetQuorumAtRisk", alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LicetQuorumAtRisk", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetQuorumAtRisk",alertstate="firing",severity="page",job="licet",instance="a:1"}', value: 1}]
  - name: LicetMemberUnreachable
    interval: 1m
    input_series:
      - {series: 'licet_peer_reachable{job="licet",instance="a:1",peer="paris"}', values: '1x5 0x25'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetMemberUnreachable", alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LicetMemberUnreachable", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetMemberUnreachable",alertstate="firing",severity="ticket",job="licet",instance="a:1",peer="paris"}', value: 1}]
  - name: LicetNodeNotReady
    interval: 1m
    input_series:
      - {series: 'licet_ready{job="licet",instance="a:1"}', values: '1x5 0x25'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetNodeNotReady", alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LicetNodeNotReady", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetNodeNotReady",alertstate="firing",severity="ticket",job="licet",instance="a:1"}', value: 1}]
  - name: LicetGracePeriodEnds
    interval: 1m
    input_series:
      - {series: 'licet_grace_period_left_seconds{job="licet",instance="a:1",site="lyon"}', values: '4200-60x30'}
      - {series: 'licet_grace_period_left_seconds{job="licet",instance="b:1",site="lyon"}', values: '4200-60x30'}
      - {series: 'licet_grace_period_left_seconds{job="licet",instance="a:1",site="nice"}', values: '14400-60x30'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LicetGracePeriodEnds", alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: 'ALERTS{alertname="LicetGracePeriodEnds", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetGracePeriodEnds",alertstate="firing",severity="page",job="licet",site="lyon"}', value: 1}]
  - name: LicetLeaderChanges
    interval: 1m
    input_series:
      - {series: 'licet_leader_changes_total{job="licet",instance="a:1"}', values: '1x20 2+1x20'}
    alert_rule_test:
      - {eval_time: 20m, alertname: LicetLeaderChanges, exp_alerts: []}
      - eval_time: 35m
        alertname: LicetLeaderChanges
        exp_alerts:
          - exp_labels: {severity: ticket, job: licet}
            exp_annotations:
              summary: "The leader of licet keeps changing"
              description: "The leader changed 15 times in 15 minutes. Each change delays writes for a few seconds."
              next: "A late heartbeat triggers an election, so check the network latency (licet_raft_replication_seconds) and the disk latency (licet_boltdb_store_seconds). If the sites are more than 600 ms apart, raise raft.heartbeat_timeout on all nodes."
  - name: LicetApplyLag
    interval: 1m
    input_series:
      - {series: 'licet_apply_lag_entries{job="licet",instance="a:1"}', values: '3x5 1500x25'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetApplyLag", alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LicetApplyLag", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetApplyLag",alertstate="firing",severity="ticket",job="licet",instance="a:1"}', value: 1}]
  - name: LicetMemberLags
    interval: 1m
    input_series:
      - {series: 'licet_peer_lag_entries{job="licet",instance="a:1",peer="paris"}', values: '3x5 6000x25'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'ALERTS{alertname="LicetMemberLags", alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: 'ALERTS{alertname="LicetMemberLags", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetMemberLags",alertstate="firing",severity="ticket",job="licet",instance="a:1",peer="paris"}', value: 1}]
  - name: LicetVersionsDiffer
    interval: 1m
    input_series:
      - {series: 'licet_build_info{job="licet",instance="a:1",version="1.0.0"}', values: '1x300'}
      - {series: 'licet_build_info{job="licet",instance="b:1",version="1.1.0"}', values: '1x300'}
    promql_expr_test:
      - {eval_time: 60m, expr: 'ALERTS{alertname="LicetVersionsDiffer", alertstate="firing"}', exp_samples: []}
      - eval_time: 130m
        expr: 'ALERTS{alertname="LicetVersionsDiffer", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetVersionsDiffer",alertstate="firing",severity="ticket",job="licet"}', value: 1}]
  - name: LicetGossipDegraded
    interval: 1m
    input_series:
      - {series: 'licet_gossip_health_score{job="licet",instance="a:1"}', values: '0x5 5x25'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LicetGossipDegraded", alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: 'ALERTS{alertname="LicetGossipDegraded", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetGossipDegraded",alertstate="firing",severity="info",job="licet",instance="a:1"}', value: 1}]
  - name: LicetClockNotBelieved
    interval: 1m
    input_series:
      - {series: 'licet_clock_believed{job="licet",instance="a:1"}', values: '1x5 0x25'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetClockNotBelieved", alertstate="firing"}', exp_samples: []}
      - eval_time: 8m
        expr: 'ALERTS{alertname="LicetClockNotBelieved", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetClockNotBelieved",alertstate="firing",severity="page",job="licet",instance="a:1"}', value: 1}]
  - name: LicetTimeAhead
    interval: 1m
    input_series:
      - {series: 'licet_time_ahead_seconds{job="licet",instance="a:1"}', values: '0x5 7200x25'}
      - {series: 'licet_time_ahead_seconds{job="licet",instance="b:1"}', values: '0x30'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetTimeAhead", alertstate="firing"}', exp_samples: []}
      - {eval_time: 10m, expr: 'ALERTS{alertname="LicetClocksJumped"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LicetTimeAhead", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetTimeAhead",alertstate="firing",severity="page",job="licet"}', value: 1}]
  - name: LicetClocksJumped
    interval: 1m
    input_series:
      - {series: 'licet_time_ahead_seconds{job="licet",instance="a:1"}', values: '0x5 -7200x25'}
      - {series: 'licet_time_ahead_seconds{job="licet",instance="b:1"}', values: '0x30'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetClocksJumped", alertstate="firing"}', exp_samples: []}
      - {eval_time: 10m, expr: 'ALERTS{alertname="LicetTimeAhead"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LicetClocksJumped", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetClocksJumped",alertstate="firing",severity="page",job="licet"}', value: 1}]
  - name: LicetClockOffset
    interval: 1m
    input_series:
      - {series: 'licet_clock_offset_seconds{job="licet",instance="a:1",peer="paris"}', values: '0x5 -1.5x25'}
      - {series: 'licet_clock_limit_seconds{job="licet",instance="a:1"}', values: '5x30'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetClockOffset", alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LicetClockOffset", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetClockOffset",alertstate="firing",severity="ticket",job="licet",instance="a:1",peer="paris"}', value: 1}]
  - name: LicetDiskSpaceLow
    interval: 1m
    input_series:
      - {series: 'licet_disk_free_bytes{job="licet",instance="a:1"}', values: '50e9x5 5e9x25'}
      - {series: 'licet_disk_size_bytes{job="licet",instance="a:1"}', values: '100e9x30'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'ALERTS{alertname="LicetDiskSpaceLow", alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: 'ALERTS{alertname="LicetDiskSpaceLow", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetDiskSpaceLow",alertstate="firing",severity="page",job="licet",instance="a:1"}', value: 1}]
  - name: LicetDiskFills
    interval: 1m
    input_series:
      - {series: 'licet_disk_free_bytes{job="licet",instance="a:1"}', values: '50e9-1e8x200'}
      - {series: 'licet_disk_size_bytes{job="licet",instance="a:1"}', values: '110e9x200'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'ALERTS{alertname="LicetDiskFills", alertstate="firing"}', exp_samples: []}
      - eval_time: 60m
        expr: 'ALERTS{alertname="LicetDiskFills", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetDiskFills",alertstate="firing",severity="ticket",job="licet",instance="a:1"}', value: 1}]
  - name: LicetDiskSlow
    interval: 1m
    input_series:
      - {series: 'licet_boltdb_store_seconds_bucket{job="licet",instance="a:1",le="0.05"}', values: '0+10x40'}
      - {series: 'licet_boltdb_store_seconds_bucket{job="licet",instance="a:1",le="0.5"}', values: '0+100x40'}
      - {series: 'licet_boltdb_store_seconds_bucket{job="licet",instance="a:1",le="+Inf"}', values: '0+100x40'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetDiskSlow", alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: 'ALERTS{alertname="LicetDiskSlow", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetDiskSlow",alertstate="firing",severity="ticket",job="licet",instance="a:1"}', value: 1}]
  - name: LicetMiscounted
    interval: 1m
    input_series:
      - {series: 'licet_miscounts_total{job="licet",instance="a:1"}', values: '0x10 1x20'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetMiscounted", alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: 'ALERTS{alertname="LicetMiscounted", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetMiscounted",alertstate="firing",severity="ticket",job="licet",instance="a:1"}', value: 1}]
  - name: LicetSnapshotFails
    interval: 1m
    input_series:
      - {series: 'licet_snapshot_faults_total{job="licet",instance="a:1"}', values: '0x10 1x20'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetSnapshotFails", alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: 'ALERTS{alertname="LicetSnapshotFails", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetSnapshotFails",alertstate="firing",severity="ticket",job="licet",instance="a:1"}', value: 1}]
  - name: LicetSnapshotOld
    interval: 1m
    input_series:
      - {series: 'licet_raft_last_index{job="licet",instance="a:1"}', values: '1000x5 300000x35'}
      - {series: 'licet_raft_snapshot_index{job="licet",instance="a:1"}', values: '900x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LicetSnapshotOld", alertstate="firing"}', exp_samples: []}
      - eval_time: 30m
        expr: 'ALERTS{alertname="LicetSnapshotOld", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetSnapshotOld",alertstate="firing",severity="ticket",job="licet",instance="a:1"}', value: 1}]
  - name: LicetTrailLags
    interval: 1m
    input_series:
      - {series: 'licet_trail_lag_rows{job="licet",instance="a:1"}', values: '0x5 20000x25'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetTrailLags", alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LicetTrailLags", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetTrailLags",alertstate="firing",severity="ticket",job="licet",instance="a:1"}', value: 1}]
  - name: LicetHistoryShort
    interval: 1m
    input_series:
      - {series: 'licet_trail_reach_seconds{job="licet",instance="a:1"}', values: '4e7x70 2e7x70'}
      - {series: 'licet_trail_wanted_seconds{job="licet",instance="a:1"}', values: '31536000x141'}
    promql_expr_test:
      - {eval_time: 70m, expr: 'ALERTS{alertname="LicetHistoryShort", alertstate="firing"}', exp_samples: []}
      - eval_time: 140m
        expr: 'ALERTS{alertname="LicetHistoryShort", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetHistoryShort",alertstate="firing",severity="ticket",job="licet",instance="a:1"}', value: 1}]
  - name: LicetAuditCopyFails
    interval: 1m
    input_series:
      - {series: 'licet_audit_copy_failing{job="licet",instance="a:1",target="file"}', values: '0x5 1x25'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LicetAuditCopyFails", alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: 'ALERTS{alertname="LicetAuditCopyFails", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetAuditCopyFails",alertstate="firing",severity="ticket",job="licet",instance="a:1",target="file"}', value: 1}]
  - name: LicetAuditCopyLost
    interval: 1m
    input_series:
      - {series: 'licet_audit_copy_lost_rows_total{job="licet",instance="a:1",target="file"}', values: '0x5 40x25'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="LicetAuditCopyLost", alertstate="firing"}', exp_samples: []}
      - eval_time: 8m
        expr: 'ALERTS{alertname="LicetAuditCopyLost", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetAuditCopyLost",alertstate="firing",severity="ticket",job="licet",instance="a:1",target="file"}', value: 1}]
  - name: LicetFileDescriptors
    interval: 1m
    input_series:
      - {series: 'process_open_fds{job="licet",instance="a:1"}', values: '10x5 900x25'}
      - {series: 'process_max_fds{job="licet",instance="a:1"}', values: '1000x30'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'ALERTS{alertname="LicetFileDescriptors", alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: 'ALERTS{alertname="LicetFileDescriptors", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetFileDescriptors",alertstate="firing",severity="ticket",job="licet",instance="a:1"}', value: 1}]
  - name: LicetBackupOld
    interval: 5m
    input_series:
      - {series: 'licet_backup_timestamp_seconds{job="licet",instance="a:1"}', values: '0x60'}
      - {series: 'licet_backup_timestamp_seconds{job="licet",instance="b:1"}', values: '3600x60'}
      - {series: 'licet_backup_every_seconds{job="licet",instance="b:1"}', values: '3600x60'}
      - {series: 'licet_backup_timestamp_seconds{job="licet-off",instance="c:1"}', values: '0x60'}
      - {series: 'licet_backup_every_seconds{job="licet-off",instance="c:1"}', values: '0x60'}
    promql_expr_test:
      - {eval_time: 3h, expr: 'ALERTS{alertname="LicetBackupOld", alertstate="firing"}', exp_samples: []}
      - eval_time: 4h
        expr: 'ALERTS{alertname="LicetBackupOld", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetBackupOld",alertstate="firing",severity="ticket",job="licet"}', value: 1}]
  - name: LicetBackupCopyOld
    interval: 5m
    input_series:
      - {series: 'licet_backup_copy_timestamp_seconds{job="licet",instance="a:1"}', values: '0x60'}
      - {series: 'licet_backup_copy_timestamp_seconds{job="licet",instance="b:1"}', values: '3600x60'}
      - {series: 'licet_backup_copy_enabled{job="licet",instance="b:1"}', values: '1x60'}
      - {series: 'licet_backup_every_seconds{job="licet",instance="b:1"}', values: '3600x60'}
      # The copy has never worked.
      - {series: 'licet_backup_copy_timestamp_seconds{job="licet-never",instance="c:1"}', values: '0x60'}
      - {series: 'licet_backup_copy_enabled{job="licet-never",instance="c:1"}', values: '1x60'}
      - {series: 'licet_backup_every_seconds{job="licet-never",instance="c:1"}', values: '6000x60'}
      # The copy was turned off.
      - {series: 'licet_backup_copy_timestamp_seconds{job="licet-off",instance="d:1"}', values: '1x60'}
      - {series: 'licet_backup_copy_enabled{job="licet-off",instance="d:1"}', values: '0x60'}
      - {series: 'licet_backup_every_seconds{job="licet-off",instance="d:1"}', values: '3600x60'}
      # The copy works.
      - {series: 'licet_backup_copy_timestamp_seconds{job="licet-fine",instance="e:1"}', values: '0+300x60'}
      - {series: 'licet_backup_copy_enabled{job="licet-fine",instance="e:1"}', values: '1x60'}
      - {series: 'licet_backup_every_seconds{job="licet-fine",instance="e:1"}', values: '3600x60'}
    promql_expr_test:
      - {eval_time: 3h, expr: 'ALERTS{alertname="LicetBackupCopyOld", alertstate="firing"}', exp_samples: []}
      - eval_time: 4h
        expr: 'ALERTS{alertname="LicetBackupCopyOld", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="LicetBackupCopyOld",alertstate="firing",severity="ticket",job="licet"}', value: 1}
          - {labels: 'ALERTS{alertname="LicetBackupCopyOld",alertstate="firing",severity="ticket",job="licet-never"}', value: 1}
  - name: LicetCertificateExpires
    interval: 1m
    input_series:
      - {series: 'licet_certificate_expiry_timestamp_seconds{job="licet",instance="a:1",certificate="node"}', values: '2678400x2000'}
    alert_rule_test:
      - {eval_time: 1h, alertname: LicetCertificateExpires, exp_alerts: []}
      - eval_time: 26h
        alertname: LicetCertificateExpires
        exp_alerts:
          - exp_labels: {severity: ticket, job: licet, instance: "a:1", certificate: node}
            exp_annotations:
              summary: "The node certificate of a:1 expires in 29d 22h 0m 0s"
              description: "When a node certificate expires, the other nodes reject the node. When an http certificate expires, clients can't connect to its API."
              next: "If the node issues this certificate itself (tls.ca_key), replace its CA as docs/tls.md describes. Otherwise issue a new certificate, replace the old file, and send the node SIGHUP (`systemctl reload licet`). Open connections are not interrupted."
  - name: LicetCertificateExpiresNow
    interval: 1m
    input_series:
      - {series: 'licet_certificate_expiry_timestamp_seconds{job="licet",instance="a:1",certificate="http"}', values: '259200x2000'}
    promql_expr_test:
      - {eval_time: 1h, expr: 'ALERTS{alertname="LicetCertificateExpiresNow", alertstate="firing"}', exp_samples: []}
      - eval_time: 26h
        expr: 'ALERTS{alertname="LicetCertificateExpiresNow", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetCertificateExpiresNow",alertstate="firing",severity="page",job="licet",instance="a:1",certificate="http"}', value: 1}]
  - name: LicetContractEnds
    interval: 1m
    input_series:
      - {series: 'licet_contract_end_timestamp_seconds{job="licet",instance="a:1",contract="acme"}', values: '2678400x2000'}
    promql_expr_test:
      - {eval_time: 1h, expr: 'ALERTS{alertname="LicetContractEnds", alertstate="firing"}', exp_samples: []}
      - eval_time: 26h
        expr: 'ALERTS{alertname="LicetContractEnds", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetContractEnds",alertstate="firing",severity="info",job="licet",contract="acme"}', value: 1}]
  - name: LicetTokenEnds
    interval: 1m
    input_series:
      - {series: 'licet_token_end_timestamp_seconds{job="licet",instance="a:1"}', values: '2678400x2000'}
    promql_expr_test:
      - {eval_time: 1h, expr: 'ALERTS{alertname="LicetTokenEnds", alertstate="firing"}', exp_samples: []}
      - eval_time: 26h
        expr: 'ALERTS{alertname="LicetTokenEnds", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetTokenEnds",alertstate="firing",severity="info",job="licet"}', value: 1}]
  - name: LicetErrors
    interval: 1m
    input_series:
      - {series: 'licet_http_request_seconds_count{job="licet",instance="a:1",route="GET /v1/status",class="5xx"}', values: '0x5 0+10x30'}
      - {series: 'licet_http_request_seconds_count{job="licet",instance="a:1",route="GET /v1/status",class="2xx"}', values: '0+50x35'}
      - {series: 'licet_http_request_seconds_count{job="licet",instance="a:1",route="GET /healthz",class="2xx"}', values: '0+900x35'}
      # A load balancer keeps checking a node that is not ready.
      - {series: 'licet_http_request_seconds_count{job="licet-idle",instance="b:1",route="GET /readyz",class="5xx"}', values: '0+30x35'}
      - {series: 'licet_http_request_seconds_count{job="licet-idle",instance="c:1",route="GET /v1/status",class="2xx"}', values: '0+5x35'}
    alert_rule_test:
      - {eval_time: 5m, alertname: LicetErrors, exp_alerts: []}
      - eval_time: 25m
        alertname: LicetErrors
        exp_alerts:
          - exp_labels: {severity: page, job: licet}
            exp_annotations:
              summary: "16.67% of the requests to licet are failing"
              description: "These requests get an HTTP status of 500 or above."
              next: "Run `licet status --all` to find unhealthy nodes. licet_http_request_seconds_count by route shows which requests are failing, and licet_command_faults_total by code shows why."
  - name: LicetWritesSlow
    interval: 1m
    input_series:
      - {series: 'licet_propose_seconds_bucket{job="licet",instance="a:1",le="1"}', values: '0+10x40'}
      - {series: 'licet_propose_seconds_bucket{job="licet",instance="a:1",le="5"}', values: '0+100x40'}
      - {series: 'licet_propose_seconds_bucket{job="licet",instance="a:1",le="+Inf"}', values: '0+100x40'}
      # Writes wait during an outage from minute 2 to minute 16, and are fast afterwards.
      - {series: 'licet_ready{job="licet-outage",instance="b:1"}', values: '1x1 0x14 1x23'}
      - {series: 'licet_propose_seconds_bucket{job="licet-outage",instance="b:1",le="1"}', values: '0x16 100+100x23'}
      - {series: 'licet_propose_seconds_bucket{job="licet-outage",instance="b:1",le="5"}', values: '0+100x40'}
      - {series: 'licet_propose_seconds_bucket{job="licet-outage",instance="b:1",le="+Inf"}', values: '0+100x40'}
      # A change of leader delays writes for three minutes, while the node stays ready.
      - {series: 'licet_propose_seconds_bucket{job="licet-election",instance="c:1",le="1"}', values: '0+100x14 1400x2 1500+100x22'}
      - {series: 'licet_propose_seconds_bucket{job="licet-election",instance="c:1",le="5"}', values: '0+100x40'}
      - {series: 'licet_propose_seconds_bucket{job="licet-election",instance="c:1",le="+Inf"}', values: '0+100x40'}
    promql_expr_test:
      - {eval_time: 3m, expr: 'ALERTS{alertname="LicetWritesSlow", alertstate="firing"}', exp_samples: []}
      - eval_time: 40m
        expr: 'count by (job) (count_over_time(ALERTS{alertname="LicetWritesSlow", alertstate="firing"}[40m]))'
        exp_samples: [{labels: '{job="licet"}', value: 1}]
      - eval_time: 20m
        expr: 'ALERTS{alertname="LicetWritesSlow", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetWritesSlow",alertstate="firing",severity="ticket",job="licet"}', value: 1}]
  - name: LicetOverloaded
    interval: 1m
    input_series:
      - {series: 'licet_command_faults_total{job="licet",instance="a:1",code="overloaded"}', values: '0x5 0+10x30'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetOverloaded", alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: 'ALERTS{alertname="LicetOverloaded", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetOverloaded",alertstate="firing",severity="ticket",job="licet",instance="a:1"}', value: 1}]
  - name: LicetOutcomesUnknown
    interval: 1m
    input_series:
      - {series: 'licet_command_faults_total{job="licet",instance="a:1",code="outcome_unknown"}', values: '0x5 0+10x30'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetOutcomesUnknown", alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: 'ALERTS{alertname="LicetOutcomesUnknown", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetOutcomesUnknown",alertstate="firing",severity="info",job="licet"}', value: 1}]
  - name: LicetQueueStands
    interval: 1m
    input_series:
      - {series: 'licet_pool_tickets_waiting{job="licet",instance="a:1",pool="design",product="cad"}', values: '0x5 2x60'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'ALERTS{alertname="LicetQueueStands", alertstate="firing"}', exp_samples: []}
      - eval_time: 45m
        expr: 'ALERTS{alertname="LicetQueueStands", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetQueueStands",alertstate="firing",severity="info",job="licet",pool="design",product="cad"}', value: 1}]
  - name: LicetDenials
    interval: 1m
    input_series:
      - {series: 'licet_commands_total{job="licet",instance="a:1",kind="checkout",outcome="pool_full"}', values: '0x5 0+50x30'}
      - {series: 'licet_commands_total{job="licet",instance="a:1",kind="checkout",outcome="queued"}', values: '0+500x35'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetDenials", alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: 'ALERTS{alertname="LicetDenials", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetDenials",alertstate="firing",severity="info",job="licet",outcome="pool_full"}', value: 1}]
  - name: LicetNoticesDead
    interval: 1m
    input_series:
      - {series: 'licet_notice_deliveries{job="licet",instance="a:1",state="dead"}', values: '3x90 4x90'}
    promql_expr_test:
      - {eval_time: 80m, expr: 'ALERTS{alertname="LicetNoticesDead", alertstate="firing"}', exp_samples: []}
      - eval_time: 100m
        expr: 'ALERTS{alertname="LicetNoticesDead", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetNoticesDead",alertstate="firing",severity="info",job="licet"}', value: 1}]
      - {eval_time: 170m, expr: 'ALERTS{alertname="LicetNoticesDead", alertstate="firing"}', exp_samples: []}
  - name: LicetNoticesWait
    interval: 1m
    input_series:
      - {series: 'licet_notice_deliveries{job="licet",instance="a:1",state="waiting"}', values: '0x5 2x20 0x5 1x90'}
    promql_expr_test:
      - {eval_time: 80m, expr: 'ALERTS{alertname="LicetNoticesWait", alertstate="firing"}', exp_samples: []}
      - eval_time: 105m
        expr: 'ALERTS{alertname="LicetNoticesWait", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetNoticesWait",alertstate="firing",severity="ticket",job="licet"}', value: 1}]
  - name: LicetSeriesOmitted
    interval: 1m
    input_series:
      - {series: 'licet_pool_series_omitted{job="licet",instance="a:1"}', values: '0x5 30x30'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LicetSeriesOmitted", alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LicetSeriesOmitted", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetSeriesOmitted",alertstate="firing",severity="info",job="licet"}', value: 1}]
  - name: LicetLicensesEnd
    interval: 1m
    input_series:
      - {series: 'licet_pool_license_end_timestamp_seconds{job="licet",instance="a:1",server="cae",pool="cae.solver"}', values: '9000000x5 86400x5'}
      - {series: 'licet_pool_license_end_timestamp_seconds{job="licet",instance="a:1",server="cae",pool="cae.old"}', values: '0x11'}
    promql_expr_test:
      - {eval_time: 3m, expr: 'ALERTS{alertname="LicetLicensesEnd", alertstate="firing"}', exp_samples: []}
      - eval_time: 9m
        expr: 'ALERTS{alertname="LicetLicensesEnd", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetLicensesEnd",alertstate="firing",severity="info",job="licet",server="cae"}', value: 1}]
  - name: LicetPoolsStale
    interval: 1m
    input_series:
      - {series: 'licet_pool_stale{job="licet",instance="a:1",server="cae",pool="cae.solver"}', values: '0x5 1x30'}
      - {series: 'licet_pool_active{job="licet",instance="a:1",pool="cae.solver"}', values: '1x20 0x15'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'ALERTS{alertname="LicetPoolsStale", alertstate="firing"}', exp_samples: []}
      - eval_time: 15m
        expr: 'ALERTS{alertname="LicetPoolsStale", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LicetPoolsStale",alertstate="firing",severity="ticket",job="licet",server="cae"}', value: 1}]
      - {eval_time: 30m, expr: 'ALERTS{alertname="LicetPoolsStale", alertstate="firing"}', exp_samples: []}
