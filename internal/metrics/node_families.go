package metrics

// nodeFamilies are the metrics about a node's health, which are read at each scrape. Each has a name, a type, labels,
// a unit and a help text.
var nodeFamilies = []Family{
	{
		"licet_build_info", gauge,
		[]string{"version", "go_version"},
		"",
		"Always 1. The labels give the versions of licet and Go.",
	},
	{"licet_ready", gauge, nil, "", "1 if this node can serve requests (see /readyz), otherwise 0."},
	{"licet_leader", gauge, nil, "", "1 if this node is the leader and is serving as such, otherwise 0."},
	{"licet_leader_known", gauge, nil, "", "1 if this node knows of a leader, otherwise 0."},
	{"licet_voter", gauge, nil, "", "1 if this node is a voter, otherwise 0."},
	{
		"licet_leader_contact_age_seconds",
		gauge,
		nil,
		"seconds",
		"Time since this node last heard from a leader; 0 on the leader.",
	},
	{
		"licet_members", gauge,
		[]string{"suffrage"},
		"",
		"Cluster members known to this node, by suffrage: voter or nonvoter.",
	},
	{
		"licet_voters_reachable", gauge, nil, "",
		"Leader only: voters that responded to the last probe, including the leader.",
	},
	{
		"licet_peer_reachable", gauge,
		[]string{"peer"},
		"",
		"Leader only: 1 if the member responded to the last probe, otherwise 0.",
	},
	{
		"licet_peer_lag_entries",
		gauge,
		[]string{"peer"},
		"entries",
		"Leader only: how many log entries a reachable member is behind.",
	},
	{
		"licet_clock_offset_seconds",
		gauge,
		[]string{"peer"},
		"seconds",
		"Leader only: how far a reachable member's clock is ahead of the leader's.",
	},
	{
		"licet_clock_believed", gauge, nil, "",
		"1 if this node's clock is trusted. 0 if it disagrees with the other nodes' clocks; " +
			"the node then accepts no writes as the leader.",
	},
	{
		"licet_clock_limit_seconds", gauge, nil, "seconds",
		"Maximum allowed difference between the nodes' clocks (limits.max_clock_skew).",
	},
	{
		"licet_riding_seats", gauge, nil, "",
		"Seats held for isolated sites during the partition grace period, as far as this node knows.",
	},
	{
		"licet_grace_period_left_seconds", gauge,
		[]string{"site"},
		"seconds",
		"Only during a network partition: time until the first program at an isolated site loses its seat.",
	},
	{
		"licet_time_ahead_seconds", gauge, nil, "seconds",
		"How far the cluster's time is ahead of this node's clock. Normally 0; " +
			"negative while the cluster is ignoring a forward jump of the clocks.",
	},
	{"licet_raft_term", gauge, nil, "", "Current Raft term. Each election starts a new term."},
	{"licet_raft_last_index", gauge, nil, "", "Index of the last entry in this node's Raft log."},
	{
		"licet_raft_commit_index", gauge, nil, "",
		"Index of the last Raft log entry that this node knows to be committed.",
	},
	{
		"licet_raft_snapshot_index", gauge, nil, "",
		"Index of the last Raft log entry in the newest snapshot on disk; 0 if there is none.",
	},
	{"licet_applied_index", gauge, nil, "", "Index of the last Raft log entry applied to this node's state."},
	{
		"licet_apply_lag_entries", gauge, nil, "entries",
		"Committed Raft log entries that this node has not applied yet. A few are normal in an idle cluster.",
	},
	{
		"licet_snapshot_timestamp_seconds", gauge, nil, "seconds since 1970",
		"Time at which the newest snapshot was started; 0 if there is none.",
	},
	{"licet_snapshot_bytes", gauge, nil, "bytes", "Size of the newest snapshot; 0 if there is none."},
	{
		"licet_queue_commands", gauge,
		[]string{"queue"},
		"",
		"Requests waiting on this node, by queue: proposals (writes on the leader), forwards (writes to be sent to " +
			"the leader) or reads.",
	},
	{"licet_queue_limit", gauge, nil, "", "Maximum number of requests in each queue (limits.queue)."},
	{
		"licet_disk_free_bytes", gauge, nil, "bytes",
		"Disk space available to the node on the file system of its data directory.",
	},
	{"licet_disk_size_bytes", gauge, nil, "bytes", "Size of the file system that holds the data directory."},
	{
		"licet_boltdb_file_bytes", gauge, nil, "bytes",
		"Size of raft.db. The file never shrinks, but its free space is reused.",
	},
	{"licet_boltdb_free_bytes", gauge, nil, "bytes", "Free space in raft.db."},
	{"licet_boltdb_free_pages", gauge, nil, "", "Free pages in raft.db, excluding pending pages."},
	{
		"licet_boltdb_pending_pages", gauge, nil, "",
		"Pages in raft.db that become free when open read transactions finish.",
	},
	{"licet_boltdb_freelist_bytes", gauge, nil, "bytes", "Size of the list of free pages in raft.db."},
	{"licet_boltdb_open_reads", gauge, nil, "", "Open read transactions on raft.db."},
	{"licet_boltdb_writes_total", counter, nil, "", "Writes to raft.db."},
	{"licet_boltdb_write_seconds_total", counter, nil, "seconds", "Time spent writing raft.db to disk."},
	{
		"licet_boltdb_spill_seconds_total", counter, nil, "seconds",
		"Time spent splitting and allocating pages before writing raft.db.",
	},
	{"licet_boltdb_rebalance_seconds_total", counter, nil, "seconds", "Time spent merging pages in raft.db."},
	{"licet_trail_last_row", gauge, nil, "", "Number of the last audit entry in this node's files."},
	{"licet_trail_lag_rows", gauge, nil, "rows", "Audit entries that this node has not written to its files yet."},
	{
		"licet_trail_reach_seconds", gauge, nil, "seconds",
		"How far back the audit trail will reach within audit.total_bytes, at last week's rate of writes.",
	},
	{
		"licet_trail_wanted_seconds", gauge, nil, "seconds",
		"How far back the audit trail should reach: retention_days, or a year if there is no age limit.",
	},
	{
		"licet_audit_copy_lag_rows", gauge,
		[]string{"target"},
		"rows",
		"Audit entries not yet sent to a copy of the audit trail, by target: file or syslog.",
	},
	{
		"licet_audit_copy_failing", gauge,
		[]string{"target"},
		"",
		"1 while copying the audit trail to the target is failing, otherwise 0.",
	},
	{
		"licet_audit_copy_lost_rows_total", counter,
		[]string{"target"},
		"rows",
		"Audit entries that this node deleted before they were copied to the target.",
	},
	{
		"licet_certificate_expiry_timestamp_seconds", gauge,
		[]string{"certificate"},
		"seconds since 1970",
		"Time at which a certificate or its CA expires, by certificate: node (between nodes) or http (the API).",
	},
	{
		"licet_backup_timestamp_seconds",
		gauge,
		nil,
		"seconds since 1970",
		"Time of this node's newest backup; 0 if there is none.",
	},
	{
		"licet_backup_copy_timestamp_seconds", gauge, nil, "seconds since 1970",
		"Time at which this node last copied a backup off its machine; 0 if it never has.",
	},
	{
		"licet_backup_copy_enabled", gauge, nil, "",
		"1 if this node is configured to copy its backups (backup.copy_dir or backup.copy_command), otherwise 0.",
	},
	{
		"licet_backup_every_seconds", gauge, nil, "seconds",
		"Time between backups (backup.every); 0 if automatic backups are off.",
	},
	{"licet_audit_rows", gauge, nil, "", "Recent audit entries held in the replicated state."},
	{"licet_request_ids", gauge, nil, "", "Request ids (idempotency keys) whose outcome the cluster remembers."},
	{"licet_writes_decided_total", counter, nil, "", "Writes that the cluster has processed since it was created."},
}
