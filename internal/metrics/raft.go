package metrics

// raftFamilies are the metrics that come from the Raft, log store and gossip libraries, through a [Sink]. Each row has
// a metric's name, type, label names, unit and help text. The table mappings, below, says where its values come from.
var raftFamilies = []Family{
	{"licet_raft_apply_total", counter, nil, "", "Log entries that this node submitted to Raft as the leader."},
	{"licet_raft_barriers_total", counter, nil, "", "Barriers that this node requested from Raft."},
	{"licet_raft_verify_leader_total", counter, nil, "", "Leadership checks that this node requested from Raft."},
	{
		"licet_raft_state_changes_total", counter,
		[]string{"state"},
		"",
		"Times that this node became a follower, a candidate or the leader.",
	},
	{
		"licet_raft_timeouts_total", counter,
		[]string{"timeout"},
		"",
		"Times that this node lost contact with the leader (heartbeat) or, as the leader, with the quorum (lease).",
	},
	{
		"licet_raft_commit_seconds", histogram, nil, "seconds",
		"Leader only: time until a log entry is stored on a quorum of nodes.",
	},
	{
		"licet_raft_dispatch_seconds", histogram, nil, "seconds",
		"Leader only: time to write log entries to its own disk.",
	},
	{
		"licet_raft_fsm_enqueue_seconds",
		histogram,
		nil,
		"seconds",
		"Time that committed entries wait for the state machine.",
	},
	{
		"licet_raft_leader_contact_seconds", histogram, nil, "seconds",
		"Leader only: time since followers last responded.",
	},
	{
		"licet_raft_election_seconds", histogram,
		[]string{"step"},
		"seconds",
		"Duration of a candidate's round of voting, by step: pre_vote or vote.",
	},
	{
		"licet_raft_rpc_seconds", histogram,
		[]string{"rpc"},
		"seconds",
		"Time to handle a message from another node, by rpc: append_entries, heartbeat, request_vote or " +
			"install_snapshot.",
	},
	{
		"licet_raft_store_seconds", histogram, nil, "seconds",
		"Followers only: time to write the leader's log entries to disk.",
	},
	{
		"licet_raft_replication_seconds", histogram,
		[]string{"rpc", "peer"},
		"seconds",
		"Leader only: round-trip time to a peer, by rpc: append_entries, heartbeat or install_snapshot.",
	},
	{"licet_raft_replicated_entries_total", counter, []string{"peer"}, "", "Leader only: log entries sent to a peer."},
	{
		"licet_raft_snapshot_seconds", histogram,
		[]string{"step"},
		"seconds",
		"Duration of a snapshot, by step: create, persist, compact (deleting the old log) or take (all steps).",
	},
	{"licet_raft_restore_seconds", histogram, nil, "seconds", "Time to restore the state from a snapshot."},
	{"licet_boltdb_get_seconds", histogram, nil, "seconds", "Time to read a log entry from disk."},
	{"licet_boltdb_store_seconds", histogram, nil, "seconds", "Time to write log entries to disk in one transaction."},
	{
		"licet_boltdb_batch_bytes", histogram, nil, "bytes",
		"Size of the log entries written to disk in one transaction.",
	},
	{
		"licet_gossip_health_score", gauge, nil, "",
		"How slowly this node responds to gossip: 0 is healthy, and higher is worse.",
	},
	{"licet_gossip_nodes", gauge, []string{"state"}, "", "Nodes known to gossip, by state."},
	{"licet_gossip_probe_seconds", histogram, nil, "seconds", "Time to probe another node."},
	{"licet_gossip_round_seconds", histogram, nil, "seconds", "Duration of a round of gossip."},
	{
		"licet_gossip_push_pull_seconds", histogram, nil, "seconds",
		"Duration of a full exchange of gossip state with another node.",
	},
	{
		"licet_gossip_degraded_total", counter,
		[]string{"what"},
		"",
		"Gossip probes and timeouts that were extended because this node is slow.",
	},
	{
		"licet_gossip_messages_total", counter,
		[]string{"message"},
		"",
		"Gossip messages about nodes, by message: alive, suspect or dead.",
	},
	{
		"licet_gossip_connections_total", counter,
		[]string{"direction"},
		"",
		"TCP connections for gossip, by direction: in or out.",
	},
	{
		"licet_gossip_bytes_total", counter,
		[]string{"protocol", "direction"},
		"bytes",
		"Gossip traffic, excluding incoming TCP.",
	},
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
	// scale converts the reported value to the family's unit. 0 means no conversion.
	scale float64
	// isSlow gives a histogram the buckets for long operations, such as snapshots.
	isSlow bool
}

// mappings are the values that licet exports, by the libraries' names for them. licet drops the libraries' other
// values, because they would duplicate these or its own metrics.
var mappings = map[string]mapping{
	"raft.apply":         {family: "licet_raft_apply_total"},
	"raft.barrier":       {family: "licet_raft_barriers_total"},
	"raft.verify_leader": {family: "licet_raft_verify_leader_total"},
	"raft.state.follower": {
		family:      "licet_raft_state_changes_total",
		labelValues: []string{"follower"},
	},
	"raft.state.candidate": {
		family:      "licet_raft_state_changes_total",
		labelValues: []string{"candidate"},
	},
	"raft.state.leader":                    {family: "licet_raft_state_changes_total", labelValues: []string{"leader"}},
	"raft.transition.heartbeat_timeout":    {family: "licet_raft_timeouts_total", labelValues: []string{"heartbeat"}},
	"raft.transition.leader_lease_timeout": {family: "licet_raft_timeouts_total", labelValues: []string{"lease"}},
	"raft.commitTime":                      {family: "licet_raft_commit_seconds", scale: secondsPerMs},
	"raft.leader.dispatchLog":              {family: "licet_raft_dispatch_seconds", scale: secondsPerMs},
	"raft.fsm.enqueue":                     {family: "licet_raft_fsm_enqueue_seconds", scale: secondsPerMs},
	"raft.leader.lastContact":              {family: "licet_raft_leader_contact_seconds", scale: secondsPerMs},
	"raft.candidate.preElectSelf": {
		family:      "licet_raft_election_seconds",
		labelValues: []string{"pre_vote"},
		scale:       secondsPerMs,
	},
	"raft.candidate.electSelf": {
		family:      "licet_raft_election_seconds",
		labelValues: []string{"vote"},
		scale:       secondsPerMs,
	},
	"raft.rpc.appendEntries": {
		family:      "licet_raft_rpc_seconds",
		labelValues: []string{"append_entries"},
		scale:       secondsPerMs,
	},
	"raft.rpc.processHeartbeat": {
		family:      "licet_raft_rpc_seconds",
		labelValues: []string{"heartbeat"},
		scale:       secondsPerMs,
	},
	"raft.rpc.requestVote": {
		family:      "licet_raft_rpc_seconds",
		labelValues: []string{"request_vote"},
		scale:       secondsPerMs,
	},
	"raft.rpc.installSnapshot": {
		family:      "licet_raft_rpc_seconds",
		labelValues: []string{"install_snapshot"},
		scale:       secondsPerMs,
	},
	"raft.rpc.appendEntries.storeLogs": {family: "licet_raft_store_seconds", scale: secondsPerMs},
	"raft.replication.appendEntries.rpc": {
		family:       "licet_raft_replication_seconds",
		labelValues:  []string{"append_entries"},
		libraryLabel: "peer_id",
		scale:        secondsPerMs,
	},
	"raft.replication.heartbeat": {
		family:       "licet_raft_replication_seconds",
		labelValues:  []string{"heartbeat"},
		libraryLabel: "peer_id",
		scale:        secondsPerMs,
	},
	"raft.replication.installSnapshot": {
		family:       "licet_raft_replication_seconds",
		labelValues:  []string{"install_snapshot"},
		libraryLabel: "peer_id",
		scale:        secondsPerMs,
	},
	"raft.replication.appendEntries.logs": {family: "licet_raft_replicated_entries_total", libraryLabel: "peer_id"},
	"raft.snapshot.create": {
		family: "licet_raft_snapshot_seconds", labelValues: []string{"create"}, scale: secondsPerMs, isSlow: true,
	},
	"raft.snapshot.persist": {
		family: "licet_raft_snapshot_seconds", labelValues: []string{"persist"}, scale: secondsPerMs, isSlow: true,
	},
	"raft.compactLogs": {
		family: "licet_raft_snapshot_seconds", labelValues: []string{"compact"}, scale: secondsPerMs, isSlow: true,
	},
	"raft.snapshot.takeSnapshot": {
		family: "licet_raft_snapshot_seconds", labelValues: []string{"take"}, scale: secondsPerMs, isSlow: true,
	},
	"raft.fsm.restore":            {family: "licet_raft_restore_seconds", scale: secondsPerMs, isSlow: true},
	"raft.boltdb.getLog":          {family: "licet_boltdb_get_seconds", scale: secondsPerMs},
	"raft.boltdb.storeLogs":       {family: "licet_boltdb_store_seconds", scale: secondsPerMs},
	"raft.boltdb.logBatchSize":    {family: "licet_boltdb_batch_bytes"},
	"memberlist.health.score":     {family: "licet_gossip_health_score"},
	"memberlist.node.instances":   {family: "licet_gossip_nodes", libraryLabel: "node_state"},
	"memberlist.probeNode":        {family: "licet_gossip_probe_seconds", scale: secondsPerMs},
	"memberlist.gossip":           {family: "licet_gossip_round_seconds", scale: secondsPerMs},
	"memberlist.pushPullNode":     {family: "licet_gossip_push_pull_seconds", scale: secondsPerMs},
	"memberlist.degraded.probe":   {family: "licet_gossip_degraded_total", labelValues: []string{"probe"}},
	"memberlist.degraded.timeout": {family: "licet_gossip_degraded_total", labelValues: []string{"timeout"}},
	"memberlist.msg.alive":        {family: "licet_gossip_messages_total", labelValues: []string{"alive"}},
	"memberlist.msg.suspect":      {family: "licet_gossip_messages_total", labelValues: []string{"suspect"}},
	"memberlist.msg.dead":         {family: "licet_gossip_messages_total", labelValues: []string{"dead"}},
	"memberlist.tcp.accept":       {family: "licet_gossip_connections_total", labelValues: []string{"in"}},
	"memberlist.tcp.connect":      {family: "licet_gossip_connections_total", labelValues: []string{"out"}},
	"memberlist.tcp.sent":         {family: "licet_gossip_bytes_total", labelValues: []string{"tcp", "out"}},
	"memberlist.udp.sent":         {family: "licet_gossip_bytes_total", labelValues: []string{"udp", "out"}},
	"memberlist.udp.received":     {family: "licet_gossip_bytes_total", labelValues: []string{"udp", "in"}},
}
