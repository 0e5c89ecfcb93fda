package metrics

import (
	"runtime"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/licet/licet/fsm"
)

// Sample has the values that a scrape reads from a node; nodeFamilies explains them. Reading a sample must neither
// wait nor block other goroutines.
type Sample struct {
	Version                                string
	Ready, IsLeader, LeaderKnown, Voter    bool
	ContactAge                             time.Duration
	Voters, Nonvoters                      int
	Peers                                  []Peer
	ClockTrusted                           bool
	IsolatedSeats                          uint64
	ClockLimit, TimeAhead                  time.Duration
	Term, LastIndex, CommitIndex           uint64
	Snapshot                               Snapshot
	Proposals, Forwards, Reads, QueueLimit int
	DiskFree, DiskSize                     uint64
	Store                                  Store
	// AuditLastSeq is the last entry in the node's audit files. AuditCoverage is how far back the files will reach, and
	// WantedAuditCoverage how far back they should.
	AuditLastSeq                       uint64
	AuditCoverage, WantedAuditCoverage time.Duration
	// AuditCopies are the running copies of the audit trail, by target.
	AuditCopies         map[string]Copy
	CertificateExpiries map[string]time.Time
	LastBackupAt        time.Time
	BackupInterval      time.Duration
	LastBackupCopyAt    time.Time
	// Routine is zero unless a vendor has too many hosted customers for a scrape to read.
	Routine Routine
	// CopiesBackups is set if the node is configured to copy its backups off its machine.
	CopiesBackups bool
	// GraceLeft is the time until each isolated site loses its first seat.
	GraceLeft map[string]time.Duration
	// DroppedLogLines counts the lines that the log's output didn't accept.
	DroppedLogLines uint64
	// View is the node's state. All metrics about seats are read from it.
	View *fsm.View
}

// Peer is the result of the leader's last probe of another member. Lag and Offset are only valid if it is
// reachable.
type Peer struct {
	ID        string
	Reachable bool
	Voter     bool
	Lag       uint64
	// Offset is how far its clock is ahead of the leader's.
	Offset time.Duration
}

// Copy is the progress of copying the audit trail to a file or to syslog, in entries.
type Copy struct {
	Sent, Lost uint64
	Failing    bool
}

// Snapshot describes the newest Raft snapshot on disk. It is zero if there is none.
type Snapshot struct {
	Index uint64
	Taken time.Time
	Bytes int64
}

// Store holds bbolt's statistics for raft.db.
type Store struct {
	FileBytes                                         int64
	FreePages, PendingPages, FreeBytes, FreelistBytes int
	OpenReads                                         int
	Writes                                            int64
	WriteTime, SpillTime, RebalanceTime               time.Duration
}

// nodeCollector reads a node at each scrape.
type nodeCollector struct {
	descs map[string]*prometheus.Desc
	read  func() Sample
	// cancelled returns an error once the scraper has gone.
	cancelled func() error
}

// Routine sums up the pools and seats of all customers apart from the Listed ones.
type Routine struct {
	Listed                                         []string
	Pools, Used, Free, Reserved, Offered, Borrowed uint64
}

// RegisterNode registers the function that each scrape calls to read the node's state. Call it only once.
func (m *Metrics) RegisterNode(read func() Sample) {
	descs := map[string]*prometheus.Desc{}
	for _, f := range slices.Concat(nodeFamilies, seatFamilies) {
		descs[f.Name] = prometheus.NewDesc(f.Name, f.Help, f.Labels, nil)
	}
	m.node.Store(&nodeCollector{descs: descs, read: read})
}

// Describe implements prometheus.Collector.
func (c *nodeCollector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range c.descs {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (c *nodeCollector) Collect(out chan<- prometheus.Metric) {
	sample := c.read()
	e := emitter{c.descs, out}
	e.gauge("licet_build_info", 1, sample.Version, runtime.Version())
	e.counter("licet_log_dropped_lines_total", float64(sample.DroppedLogLines))
	e.emitMembership(&sample)
	e.emitClockAndPartitions(&sample)
	e.emitRaft(&sample)
	e.emitStorage(&sample)
	if sample.View != nil {
		e.emitAuditProgress(&sample)
		e.emitSeats(&sample, c.cancelled)
	}
}

// emitter sends the values of one scrape to Prometheus.
type emitter struct {
	descs map[string]*prometheus.Desc
	out   chan<- prometheus.Metric
}

func (e emitter) gauge(name string, value float64, labels ...string) {
	e.out <- prometheus.MustNewConstMetric(e.descs[name], prometheus.GaugeValue, value, labels...)
}

func (e emitter) counter(name string, value float64, labels ...string) {
	e.out <- prometheus.MustNewConstMetric(e.descs[name], prometheus.CounterValue, value, labels...)
}

func (e emitter) emitMembership(s *Sample) {
	e.gauge("licet_ready", boolToFloat(s.Ready))
	e.gauge("licet_leader", boolToFloat(s.IsLeader))
	e.gauge("licet_leader_known", boolToFloat(s.LeaderKnown))
	e.gauge("licet_voter", boolToFloat(s.Voter))
	e.gauge("licet_leader_contact_age_seconds", s.ContactAge.Seconds())
	e.gauge("licet_members", float64(s.Voters), "voter")
	e.gauge("licet_members", float64(s.Nonvoters), "nonvoter")
	reachableVoters := 1 // this node
	for _, p := range s.Peers {
		e.gauge("licet_peer_reachable", boolToFloat(p.Reachable), p.ID)
		if p.Reachable {
			if p.Voter {
				reachableVoters++
			}
			e.gauge("licet_peer_lag_entries", float64(p.Lag), p.ID)
			e.gauge("licet_clock_offset_seconds", p.Offset.Seconds(), p.ID)
		}
	}
	// A new leader has no Peers until it has probed them, and would report too few voters.
	reachabilityKnown := len(s.Peers) > 0 || s.Voters == 1
	if s.IsLeader && reachabilityKnown {
		e.gauge("licet_voters_reachable", float64(reachableVoters))
	}
}

func (e emitter) emitClockAndPartitions(s *Sample) {
	e.gauge("licet_clock_believed", boolToFloat(s.ClockTrusted))
	e.gauge("licet_clock_limit_seconds", s.ClockLimit.Seconds())
	e.gauge("licet_riding_seats", float64(s.IsolatedSeats))
	for site, left := range s.GraceLeft {
		e.gauge("licet_grace_period_left_seconds", left.Seconds(), site)
	}
	e.gauge("licet_time_ahead_seconds", s.TimeAhead.Seconds())
}

func (e emitter) emitRaft(s *Sample) {
	e.gauge("licet_queue_commands", float64(s.Proposals), "proposals")
	e.gauge("licet_queue_commands", float64(s.Forwards), "forwards")
	e.gauge("licet_queue_commands", float64(s.Reads), "reads")
	e.gauge("licet_queue_limit", float64(s.QueueLimit))

	applied := uint64(0)
	if s.View != nil {
		applied = s.View.Index()
	}
	e.gauge("licet_raft_term", float64(s.Term))
	e.gauge("licet_raft_last_index", float64(s.LastIndex))
	e.gauge("licet_raft_commit_index", float64(s.CommitIndex))
	e.gauge("licet_raft_snapshot_index", float64(s.Snapshot.Index))
	e.gauge("licet_applied_index", float64(applied))
	e.gauge("licet_apply_lag_entries", lag(s.CommitIndex, applied))
	e.gauge("licet_snapshot_timestamp_seconds", float64(max(0, s.Snapshot.Taken.UnixMilli()))/1000)
	e.gauge("licet_snapshot_bytes", float64(s.Snapshot.Bytes))
}

// emitAuditProgress reports how far the audit files and their copies are behind the state. Each write has one audit
// entry, which the names of the metrics call a row.
func (e emitter) emitAuditProgress(s *Sample) {
	lastAuditEntry, _, _ := s.View.Chain()
	e.gauge("licet_trail_lag_rows", lag(lastAuditEntry, s.AuditLastSeq))
	for target, c := range s.AuditCopies {
		e.gauge("licet_audit_copy_lag_rows", lag(lastAuditEntry, c.Sent), target)
		e.gauge("licet_audit_copy_failing", boolToFloat(c.Failing), target)
		e.counter("licet_audit_copy_lost_rows_total", float64(c.Lost), target)
	}
	e.gauge("licet_audit_rows", float64(s.View.WriteCount()))
	e.gauge("licet_request_ids", float64(s.View.RequestCount()))
	e.counter("licet_writes_decided_total", float64(lastAuditEntry))
}

func (e emitter) emitStorage(s *Sample) {
	e.gauge("licet_disk_free_bytes", float64(s.DiskFree))
	e.gauge("licet_disk_size_bytes", float64(s.DiskSize))
	e.gauge("licet_boltdb_file_bytes", float64(s.Store.FileBytes))
	e.gauge("licet_boltdb_free_bytes", float64(s.Store.FreeBytes))
	e.gauge("licet_boltdb_free_pages", float64(s.Store.FreePages))
	e.gauge("licet_boltdb_pending_pages", float64(s.Store.PendingPages))
	e.gauge("licet_boltdb_freelist_bytes", float64(s.Store.FreelistBytes))
	e.gauge("licet_boltdb_open_reads", float64(s.Store.OpenReads))
	e.counter("licet_boltdb_writes_total", float64(s.Store.Writes))
	e.counter("licet_boltdb_write_seconds_total", s.Store.WriteTime.Seconds())
	e.counter("licet_boltdb_spill_seconds_total", s.Store.SpillTime.Seconds())
	e.counter("licet_boltdb_rebalance_seconds_total", s.Store.RebalanceTime.Seconds())
	e.gauge("licet_trail_last_row", float64(s.AuditLastSeq))
	e.gauge("licet_trail_reach_seconds", s.AuditCoverage.Seconds())
	e.gauge("licet_trail_wanted_seconds", s.WantedAuditCoverage.Seconds())
	e.gauge("licet_backup_timestamp_seconds", unixSecondsOrZero(s.LastBackupAt))
	e.gauge("licet_backup_copy_timestamp_seconds", unixSecondsOrZero(s.LastBackupCopyAt))
	e.gauge("licet_backup_copy_enabled", boolToFloat(s.CopiesBackups))
	e.gauge("licet_backup_every_seconds", s.BackupInterval.Seconds())
	for name, ends := range s.CertificateExpiries {
		e.gauge("licet_certificate_expiry_timestamp_seconds", float64(ends.Unix()), name)
	}
}

func unixSecondsOrZero(t time.Time) float64 { return float64(max(0, t.Unix())) }

// lag returns how far a position is behind the newest one, or 0 if it is ahead.
func lag(newest, position uint64) float64 { return float64(newest - min(newest, position)) }

func boolToFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// nodeFamilies are the metrics about a node's health, which are read at each scrape.
var nodeFamilies = []Family{
	newGauge("licet_build_info", "Always 1. The labels give the versions of licet and Go.").by("version", "go_version"),
	newGauge("licet_ready", "1 if this node is ready (see /readyz), otherwise 0."),
	newGauge("licet_leader", "1 if this node is the leader and is serving as such, otherwise 0."),
	newGauge("licet_leader_known", "1 if this node knows of a leader, otherwise 0."),
	newGauge("licet_voter", "1 if this node is a voter, otherwise 0."),
	newGauge("licet_leader_contact_age_seconds", "Time since this node last heard from a leader; 0 on the leader."),
	newGauge("licet_members", "Cluster members known to this node, by suffrage: voter or nonvoter.").by("suffrage"),
	newGauge("licet_voters_reachable", "Leader only: voters that responded to the last probe, including the leader."),
	newGauge("licet_peer_reachable",
		"Leader only: 1 if the member responded to the last probe, otherwise 0.").by("peer"),
	newGauge("licet_peer_lag_entries",
		"Leader only: how many log entries a reachable member is behind.").by("peer").in("entries"),
	newGauge("licet_clock_offset_seconds",
		"Leader only: how far a reachable member's clock is ahead of the leader's.").by("peer"),
	newGauge("licet_clock_believed",
		"1 if this node's clock is trusted. 0 if it disagrees with the other nodes' clocks; "+
			"the node then accepts no writes as the leader."),
	newGauge("licet_clock_limit_seconds",
		"Maximum allowed difference between the nodes' clocks (limits.max_clock_skew)."),
	newGauge("licet_riding_seats",
		"Seats held for isolated sites during the partition grace period, as far as this node knows."),
	newGauge("licet_grace_period_left_seconds",
		"Only during a network partition: time until the first program at an isolated site loses its seat.").by("site"),
	newGauge("licet_time_ahead_seconds",
		"How far the cluster's time is ahead of this node's clock. Normally 0; "+
			"negative while the cluster is ignoring a forward jump of the clocks."),
	newGauge("licet_raft_term", "Current Raft term. Each election starts a new term."),
	newGauge("licet_raft_last_index", "Index of the last entry in this node's Raft log."),
	newGauge("licet_raft_commit_index", "Index of the last Raft log entry that this node knows to be committed."),
	newGauge("licet_raft_snapshot_index",
		"Index of the last Raft log entry in the newest snapshot on disk; 0 if there is none."),
	newGauge("licet_applied_index", "Index of the last Raft log entry applied to this node's state."),
	newGauge("licet_apply_lag_entries",
		"Committed Raft log entries that this node has not applied yet. "+
			"A few are normal in an idle cluster.").in("entries"),
	newGauge("licet_snapshot_timestamp_seconds", "Time at which the newest snapshot was started; 0 if there is none."),
	newGauge("licet_snapshot_bytes", "Size of the newest snapshot; 0 if there is none."),
	newGauge("licet_queue_commands",
		"Requests waiting on this node, by queue: proposals (writes on the leader), forwards (writes to be sent to "+
			"the leader) or reads.").by("queue"),
	newGauge("licet_queue_limit", "Maximum number of requests in each queue (limits.queue)."),
	newGauge("licet_disk_free_bytes", "Disk space available to the node on the file system of its data directory."),
	newGauge("licet_disk_size_bytes", "Size of the file system that holds the data directory."),
	newGauge("licet_boltdb_file_bytes", "Size of raft.db. The file never shrinks, but its free space is reused."),
	newGauge("licet_boltdb_free_bytes", "Free space in raft.db."),
	newGauge("licet_boltdb_free_pages", "Free pages in raft.db, excluding pending pages."),
	newGauge("licet_boltdb_pending_pages", "Pages in raft.db that become free when open read transactions finish."),
	newGauge("licet_boltdb_freelist_bytes", "Size of the list of free pages in raft.db."),
	newGauge("licet_boltdb_open_reads", "Open read transactions on raft.db."),
	newCounter("licet_boltdb_writes_total", "Writes to raft.db."),
	newCounter("licet_boltdb_write_seconds_total", "Time spent writing raft.db to disk."),
	newCounter("licet_boltdb_spill_seconds_total", "Time spent splitting and allocating pages before writing raft.db."),
	newCounter("licet_boltdb_rebalance_seconds_total", "Time spent merging pages in raft.db."),
	newGauge("licet_trail_last_row", "Number of the last audit entry in this node's files."),
	newGauge("licet_trail_lag_rows", "Audit entries that this node has not written to its files yet.").in("rows"),
	newGauge("licet_trail_reach_seconds",
		"How far back the audit trail will reach within audit.total_bytes, at last week's rate of writes."),
	newGauge("licet_trail_wanted_seconds",
		"How far back the audit trail should reach: retention_days, or a year if there is no age limit."),
	newGauge("licet_audit_copy_lag_rows",
		"Audit entries not yet sent to a copy of the audit trail, by target: file or syslog.").by("target").in("rows"),
	newGauge("licet_audit_copy_failing",
		"1 while copying the audit trail to the target is failing, otherwise 0.").by("target"),
	newCounter("licet_audit_copy_lost_rows_total",
		"Audit entries that this node deleted before they were copied to the target.").by("target").in("rows"),
	newCounter("licet_log_dropped_lines_total",
		"Log lines that this node dropped, because its standard error was blocked or failing."),
	newGauge("licet_certificate_expiry_timestamp_seconds",
		"Time at which a certificate or its CA expires, by certificate: "+
			"node (between nodes) or http (the API).").by("certificate"),
	newGauge("licet_backup_timestamp_seconds", "Time of this node's newest backup; 0 if there is none."),
	newGauge("licet_backup_copy_timestamp_seconds",
		"Time at which this node last copied a backup off its machine; 0 if it never has."),
	newGauge("licet_backup_copy_enabled",
		"1 if this node is configured to copy its backups (backup.copy_dir or backup.copy_command), otherwise 0."),
	newGauge("licet_backup_every_seconds", "Time between backups (backup.every); 0 if automatic backups are off."),
	newGauge("licet_audit_rows", "Recent audit entries held in the replicated state."),
	newGauge("licet_request_ids", "Request ids (idempotency keys) whose outcome the cluster remembers."),
	newCounter("licet_writes_decided_total", "Writes that the cluster has processed since it was created."),
}
