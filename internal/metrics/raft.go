package metrics

// raftFamilies are the metrics that come from the Raft, log store and gossip libraries, through a [Sink] and mappings.
var raftFamilies = []Family{
	newCounter("licet_raft_apply_total", "Log entries that this node submitted to Raft as the leader."),
	newCounter("licet_raft_barriers_total", "Barriers that this node requested from Raft."),
	newCounter("licet_raft_verify_leader_total", "Leadership checks that this node requested from Raft."),
	newCounter("licet_raft_state_changes_total",
		"Times that this node became a follower, a candidate or the leader.").by("state"),
	newCounter("licet_raft_timeouts_total",
		"Times that this node lost contact with the leader (heartbeat) or, as the leader, "+
			"with the quorum (lease).").by("timeout"),
	newHistogram("licet_raft_commit_seconds", "Leader only: time until a log entry is stored on a quorum of nodes."),
	newHistogram("licet_raft_dispatch_seconds", "Leader only: time to write log entries to its own disk."),
	newHistogram("licet_raft_fsm_enqueue_seconds", "Time that committed entries wait for the state machine."),
	newHistogram("licet_raft_leader_contact_seconds", "Leader only: time since followers last responded."),
	newHistogram("licet_raft_election_seconds",
		"Duration of a candidate's round of voting, by step: pre_vote or vote.").by("step"),
	newHistogram("licet_raft_rpc_seconds",
		"Time to handle a message from another node, by rpc: append_entries, heartbeat, request_vote or "+
			"install_snapshot.").by("rpc"),
	newHistogram("licet_raft_store_seconds", "Followers only: time to write the leader's log entries to disk."),
	newHistogram("licet_raft_replication_seconds",
		"Leader only: round-trip time to a peer, by rpc: append_entries, "+
			"heartbeat or install_snapshot.").by("rpc", "peer"),
	newCounter("licet_raft_replicated_entries_total", "Leader only: log entries sent to a peer.").by("peer"),
	newHistogram("licet_raft_snapshot_seconds",
		"Duration of a snapshot, by step: create, persist, "+
			"compact (deleting the old log) or take (all steps).").by("step"),
	newHistogram("licet_raft_restore_seconds", "Time to restore the state from a snapshot."),
	newHistogram("licet_boltdb_get_seconds", "Time to read a log entry from disk."),
	newHistogram("licet_boltdb_store_seconds", "Time to write log entries to disk in one transaction."),
	newHistogram("licet_boltdb_batch_bytes", "Size of the log entries written to disk in one transaction."),
	newGauge("licet_gossip_health_score",
		"How slowly this node responds to gossip: 0 is healthy, and higher is worse."),
	newGauge("licet_gossip_nodes", "Nodes known to gossip, by state.").by("state"),
	newHistogram("licet_gossip_probe_seconds", "Time to probe another node."),
	newHistogram("licet_gossip_round_seconds", "Duration of a round of gossip."),
	newHistogram("licet_gossip_push_pull_seconds", "Duration of a full exchange of gossip state with another node."),
	newCounter("licet_gossip_degraded_total",
		"Gossip probes and timeouts that were extended because this node is slow.").by("what"),
	newCounter("licet_gossip_messages_total",
		"Gossip messages about nodes, by message: alive, suspect or dead.").by("message"),
	newCounter("licet_gossip_connections_total",
		"TCP connections for gossip, by direction: in or out.").by("direction"),
	newCounter("licet_gossip_bytes_total", "Gossip traffic, excluding incoming TCP.").by("protocol", "direction"),
}

// secondsPerMs converts the libraries' timings, which are in milliseconds, to seconds.
const secondsPerMs = 1e-3

// mapping says how a value from Raft, its log store or memberlist becomes one of licet's metrics. For example,
// raft.replication.heartbeat with peer_id=n2 becomes licet_raft_replication_seconds{rpc="heartbeat",peer="n2"}. The
// first label comes from labelValues, and the second from libraryLabel.
type mapping struct {
	family      string
	labelValues []string
	// libraryLabel, if set, names the label whose value is appended to labelValues.
	libraryLabel string
	// scale converts the reported value to the family's unit.
	scale float64
	// buckets apply if the family is a histogram.
	buckets []float64
}

// plain maps a count or a size, which needs no conversion.
func plain(family string, labelValues ...string) mapping {
	return mapping{family: family, labelValues: labelValues, scale: 1, buckets: byteBuckets}
}

func timing(family string, labelValues ...string) mapping {
	return mapping{family: family, labelValues: labelValues, scale: secondsPerMs, buckets: latencyBuckets}
}

func slowTiming(family string, labelValues ...string) mapping {
	return mapping{family: family, labelValues: labelValues, scale: secondsPerMs, buckets: snapshotBuckets}
}

func (spec mapping) per(libraryLabel string) mapping {
	spec.libraryLabel = libraryLabel
	return spec
}

// mappings are the values that licet exports, by the libraries' names for them. licet drops the libraries' other
// values, because they would duplicate these or its own metrics.
var mappings = map[string]mapping{
	"raft.apply":                           plain("licet_raft_apply_total"),
	"raft.barrier":                         plain("licet_raft_barriers_total"),
	"raft.verify_leader":                   plain("licet_raft_verify_leader_total"),
	"raft.state.follower":                  plain("licet_raft_state_changes_total", "follower"),
	"raft.state.candidate":                 plain("licet_raft_state_changes_total", "candidate"),
	"raft.state.leader":                    plain("licet_raft_state_changes_total", "leader"),
	"raft.transition.heartbeat_timeout":    plain("licet_raft_timeouts_total", "heartbeat"),
	"raft.transition.leader_lease_timeout": plain("licet_raft_timeouts_total", "lease"),

	"raft.commitTime":             timing("licet_raft_commit_seconds"),
	"raft.leader.dispatchLog":     timing("licet_raft_dispatch_seconds"),
	"raft.fsm.enqueue":            timing("licet_raft_fsm_enqueue_seconds"),
	"raft.leader.lastContact":     timing("licet_raft_leader_contact_seconds"),
	"raft.candidate.preElectSelf": timing("licet_raft_election_seconds", "pre_vote"),
	"raft.candidate.electSelf":    timing("licet_raft_election_seconds", "vote"),

	"raft.rpc.appendEntries":           timing("licet_raft_rpc_seconds", "append_entries"),
	"raft.rpc.processHeartbeat":        timing("licet_raft_rpc_seconds", "heartbeat"),
	"raft.rpc.requestVote":             timing("licet_raft_rpc_seconds", "request_vote"),
	"raft.rpc.installSnapshot":         timing("licet_raft_rpc_seconds", "install_snapshot"),
	"raft.rpc.appendEntries.storeLogs": timing("licet_raft_store_seconds"),

	"raft.replication.appendEntries.rpc":  timing("licet_raft_replication_seconds", "append_entries").per("peer_id"),
	"raft.replication.heartbeat":          timing("licet_raft_replication_seconds", "heartbeat").per("peer_id"),
	"raft.replication.installSnapshot":    timing("licet_raft_replication_seconds", "install_snapshot").per("peer_id"),
	"raft.replication.appendEntries.logs": plain("licet_raft_replicated_entries_total").per("peer_id"),

	"raft.snapshot.create":       slowTiming("licet_raft_snapshot_seconds", "create"),
	"raft.snapshot.persist":      slowTiming("licet_raft_snapshot_seconds", "persist"),
	"raft.compactLogs":           slowTiming("licet_raft_snapshot_seconds", "compact"),
	"raft.snapshot.takeSnapshot": slowTiming("licet_raft_snapshot_seconds", "take"),
	"raft.fsm.restore":           slowTiming("licet_raft_restore_seconds"),

	"raft.boltdb.getLog":       timing("licet_boltdb_get_seconds"),
	"raft.boltdb.storeLogs":    timing("licet_boltdb_store_seconds"),
	"raft.boltdb.logBatchSize": plain("licet_boltdb_batch_bytes"),

	"memberlist.health.score":     plain("licet_gossip_health_score"),
	"memberlist.node.instances":   plain("licet_gossip_nodes").per("node_state"),
	"memberlist.probeNode":        timing("licet_gossip_probe_seconds"),
	"memberlist.gossip":           timing("licet_gossip_round_seconds"),
	"memberlist.pushPullNode":     timing("licet_gossip_push_pull_seconds"),
	"memberlist.degraded.probe":   plain("licet_gossip_degraded_total", "probe"),
	"memberlist.degraded.timeout": plain("licet_gossip_degraded_total", "timeout"),
	"memberlist.msg.alive":        plain("licet_gossip_messages_total", "alive"),
	"memberlist.msg.suspect":      plain("licet_gossip_messages_total", "suspect"),
	"memberlist.msg.dead":         plain("licet_gossip_messages_total", "dead"),
	"memberlist.tcp.accept":       plain("licet_gossip_connections_total", "in"),
	"memberlist.tcp.connect":      plain("licet_gossip_connections_total", "out"),
	"memberlist.tcp.sent":         plain("licet_gossip_bytes_total", "tcp", "out"),
	"memberlist.udp.sent":         plain("licet_gossip_bytes_total", "udp", "out"),
	"memberlist.udp.received":     plain("licet_gossip_bytes_total", "udp", "in"),
}
