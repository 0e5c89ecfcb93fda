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

// millis converts the libraries' timings, which are in milliseconds, to seconds.
const millis = 1e-3

// mapping says how a value from Raft, its log store or memberlist becomes one of licet's metrics. For example,
// raft.replication.heartbeat with peer_id=n2 becomes licet_raft_replication_seconds{rpc="heartbeat",peer="n2"}. The
// first label comes from the field values, and the second from the field label.
type mapping struct {
	family string
	// values are the fixed values of the family's labels.
	values []string
	// label, if set, names the library's label whose value is appended to values.
	label string
	// scale converts the reported value to the family's unit. 0 means no conversion.
	scale float64
	// slow gives a histogram the buckets for long operations, such as snapshots.
	slow bool
}

// mappings are the values that licet exports, by the libraries' names for them. licet drops the libraries' other
// values, because they would duplicate these or its own metrics.
var mappings = map[string]mapping{
	"raft.apply":                           {family: "licet_raft_apply_total"},
	"raft.barrier":                         {family: "licet_raft_barriers_total"},
	"raft.verify_leader":                   {family: "licet_raft_verify_leader_total"},
	"raft.state.follower":                  {family: "licet_raft_state_changes_total", values: []string{"follower"}},
	"raft.state.candidate":                 {family: "licet_raft_state_changes_total", values: []string{"candidate"}},
	"raft.state.leader":                    {family: "licet_raft_state_changes_total", values: []string{"leader"}},
	"raft.transition.heartbeat_timeout":    {family: "licet_raft_timeouts_total", values: []string{"heartbeat"}},
	"raft.transition.leader_lease_timeout": {family: "licet_raft_timeouts_total", values: []string{"lease"}},
	"raft.commitTime":                      {family: "licet_raft_commit_seconds", scale: millis},
	"raft.leader.dispatchLog":              {family: "licet_raft_dispatch_seconds", scale: millis},
	"raft.fsm.enqueue":                     {family: "licet_raft_fsm_enqueue_seconds", scale: millis},
	"raft.leader.lastContact":              {family: "licet_raft_leader_contact_seconds", scale: millis},
	"raft.candidate.preElectSelf": {
		family: "licet_raft_election_seconds",
		values: []string{"pre_vote"},
		scale:  millis,
	},
	"raft.candidate.electSelf": {
		family: "licet_raft_election_seconds",
		values: []string{"vote"},
		scale:  millis,
	},
	"raft.rpc.appendEntries": {
		family: "licet_raft_rpc_seconds",
		values: []string{"append_entries"},
		scale:  millis,
	},
	"raft.rpc.processHeartbeat": {
		family: "licet_raft_rpc_seconds",
		values: []string{"heartbeat"},
		scale:  millis,
	},
	"raft.rpc.requestVote": {
		family: "licet_raft_rpc_seconds",
		values: []string{"request_vote"},
		scale:  millis,
	},
	"raft.rpc.installSnapshot": {
		family: "licet_raft_rpc_seconds",
		values: []string{"install_snapshot"},
		scale:  millis,
	},
	"raft.rpc.appendEntries.storeLogs": {family: "licet_raft_store_seconds", scale: millis},
	"raft.replication.appendEntries.rpc": {
		family: "licet_raft_replication_seconds",
		values: []string{"append_entries"},
		label:  "peer_id",
		scale:  millis,
	},
	"raft.replication.heartbeat": {
		family: "licet_raft_replication_seconds",
		values: []string{"heartbeat"},
		label:  "peer_id",
		scale:  millis,
	},
	"raft.replication.installSnapshot": {
		family: "licet_raft_replication_seconds",
		values: []string{"install_snapshot"},
		label:  "peer_id",
		scale:  millis,
	},
	"raft.replication.appendEntries.logs": {family: "licet_raft_replicated_entries_total", label: "peer_id"},
	"raft.snapshot.create": {
		family: "licet_raft_snapshot_seconds", values: []string{"create"}, scale: millis, slow: true,
	},
	"raft.snapshot.persist": {
		family: "licet_raft_snapshot_seconds", values: []string{"persist"}, scale: millis, slow: true,
	},
	"raft.compactLogs": {
		family: "licet_raft_snapshot_seconds", values: []string{"compact"}, scale: millis, slow: true,
	},
	"raft.snapshot.takeSnapshot": {
		family: "licet_raft_snapshot_seconds", values: []string{"take"}, scale: millis, slow: true,
	},
	"raft.fsm.restore":            {family: "licet_raft_restore_seconds", scale: millis, slow: true},
	"raft.boltdb.getLog":          {family: "licet_boltdb_get_seconds", scale: millis},
	"raft.boltdb.storeLogs":       {family: "licet_boltdb_store_seconds", scale: millis},
	"raft.boltdb.logBatchSize":    {family: "licet_boltdb_batch_bytes"},
	"memberlist.health.score":     {family: "licet_gossip_health_score"},
	"memberlist.node.instances":   {family: "licet_gossip_nodes", label: "node_state"},
	"memberlist.probeNode":        {family: "licet_gossip_probe_seconds", scale: millis},
	"memberlist.gossip":           {family: "licet_gossip_round_seconds", scale: millis},
	"memberlist.pushPullNode":     {family: "licet_gossip_push_pull_seconds", scale: millis},
	"memberlist.degraded.probe":   {family: "licet_gossip_degraded_total", values: []string{"probe"}},
	"memberlist.degraded.timeout": {family: "licet_gossip_degraded_total", values: []string{"timeout"}},
	"memberlist.msg.alive":        {family: "licet_gossip_messages_total", values: []string{"alive"}},
	"memberlist.msg.suspect":      {family: "licet_gossip_messages_total", values: []string{"suspect"}},
	"memberlist.msg.dead":         {family: "licet_gossip_messages_total", values: []string{"dead"}},
	"memberlist.tcp.accept":       {family: "licet_gossip_connections_total", values: []string{"in"}},
	"memberlist.tcp.connect":      {family: "licet_gossip_connections_total", values: []string{"out"}},
	"memberlist.tcp.sent":         {family: "licet_gossip_bytes_total", values: []string{"tcp", "out"}},
	"memberlist.udp.sent":         {family: "licet_gossip_bytes_total", values: []string{"udp", "out"}},
	"memberlist.udp.received":     {family: "licet_gossip_bytes_total", values: []string{"udp", "in"}},
}
