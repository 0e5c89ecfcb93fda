package metrics

import (
	"slices"
	"sync"

	hashicorp "github.com/hashicorp/go-metrics"
	"github.com/prometheus/client_golang/prometheus"
)

// raftFamilies are the metrics that come from the Raft, log store and gossip libraries, through a [Sink].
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
	{"licet_raft_fsm_enqueue_seconds", histogram, nil, "seconds", "Time that committed entries wait for the state machine."},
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

// millis is the unit of go-metrics' timings, in seconds.
const millis = 1e-3

// mapping says how a value from Raft, its log store or memberlist becomes one of licet's metrics.
type mapping struct {
	family string
	// values are the fixed values of the family's labels.
	values []string
	// label, if set, names the library's label whose value is appended to values.
	label string
	// scale converts the reported value to the family's unit. 0 means no conversion.
	scale float64
	// slow selects snapshotBuckets for a histogram.
	slow bool
}

// mappings are the values that licet exports, by the libraries' names for them. The others would duplicate
// these, or the metrics in Requests.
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
	"raft.candidate.preElectSelf":          {family: "licet_raft_election_seconds", values: []string{"pre_vote"}, scale: millis},
	"raft.candidate.electSelf":             {family: "licet_raft_election_seconds", values: []string{"vote"}, scale: millis},
	"raft.rpc.appendEntries":               {family: "licet_raft_rpc_seconds", values: []string{"append_entries"}, scale: millis},
	"raft.rpc.processHeartbeat":            {family: "licet_raft_rpc_seconds", values: []string{"heartbeat"}, scale: millis},
	"raft.rpc.requestVote":                 {family: "licet_raft_rpc_seconds", values: []string{"request_vote"}, scale: millis},
	"raft.rpc.installSnapshot":             {family: "licet_raft_rpc_seconds", values: []string{"install_snapshot"}, scale: millis},
	"raft.rpc.appendEntries.storeLogs":     {family: "licet_raft_store_seconds", scale: millis},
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

// maxPeers limits the values of one reported label, including those of former members. Further values are counted
// under otherLabel.
const maxPeers = 32

// Sink passes the values that libraries report to hashicorp/go-metrics on to Prometheus. It drops those that have
// no entry in mappings, so that only documented metrics are exported. It is safe for concurrent use.
type Sink struct{ byName map[string]*libraryMetric }

var _ hashicorp.MetricSink = (*Sink)(nil)

// recordFunc adds a value to one Prometheus series.
type recordFunc func(value float64)

// recorderFactory returns the recordFunc for the series with the given label values.
type recorderFactory func(values ...string) recordFunc

// libraryMetric connects one metric of a library to its Prometheus series.
type libraryMetric struct {
	mapping
	newRecorder recorderFactory
	// fixedRecorder is set if the mapping uses no label of the library, and so has only one series.
	fixedRecorder recordFunc

	mu        sync.RWMutex
	recorders map[string]recordFunc // by the value of the library's label
}

func newSink(registry *prometheus.Registry) *Sink {
	m := factory{raftFamilies, registry}
	factories := map[string]recorderFactory{}
	s := &Sink{byName: make(map[string]*libraryMetric, len(mappings))}
	for key, x := range mappings {
		if x.scale == 0 {
			x.scale = 1
		}
		if factories[x.family] == nil {
			factories[x.family] = m.registerFamily(x)
		}
		metric := &libraryMetric{mapping: x, newRecorder: factories[x.family], recorders: map[string]recordFunc{}}
		if x.label == "" {
			metric.fixedRecorder = metric.newRecorder(x.values...)
		}
		s.byName[key] = metric
	}
	return s
}

// registerFamily registers the Prometheus metric that a mapping refers to.
func (m factory) registerFamily(x mapping) recorderFactory {
	switch findFamily(m.families, x.family).Type {
	case counter:
		vec := m.counterVec(x.family)
		return func(values ...string) recordFunc { return vec.WithLabelValues(values...).Add }
	case gauge:
		vec := m.gaugeVec(x.family)
		return func(values ...string) recordFunc { return vec.WithLabelValues(values...).Set }
	}
	buckets := latencyBuckets
	switch {
	case x.slow:
		buckets = snapshotBuckets
	case x.scale != millis:
		buckets = byteBuckets
	}
	vec := m.histogramVec(x.family, buckets)
	return func(values ...string) recordFunc { return vec.WithLabelValues(values...).Observe }
}

func (s *Sink) record(key []string, value float32, labels []hashicorp.Label) {
	name := make([]byte, 0, 64)
	for i, part := range key {
		if i > 0 {
			name = append(name, '.')
		}
		name = append(name, part...)
	}
	metric := s.byName[string(name)]
	if metric == nil {
		return
	}
	recorder := metric.fixedRecorder
	if recorder == nil {
		for _, l := range labels {
			if l.Name == metric.label {
				recorder = metric.recorderFor(l.Value)
			}
		}
	}
	// Adding a negative value to a counter would panic.
	if recorder != nil && value >= 0 {
		recorder(float64(value) * metric.scale)
	}
}

func (metric *libraryMetric) recorderFor(value string) recordFunc {
	metric.mu.RLock()
	recorder := metric.recorders[value]
	metric.mu.RUnlock()
	if recorder != nil {
		return recorder
	}
	metric.mu.Lock()
	defer metric.mu.Unlock()
	if len(metric.recorders) >= maxPeers {
		value = otherLabel
	}
	if metric.recorders[value] == nil {
		metric.recorders[value] = metric.newRecorder(append(slices.Clone(metric.values), value)...)
	}
	return metric.recorders[value]
}

// SetGauge implements hashicorp.MetricSink.
func (s *Sink) SetGauge(key []string, value float32) { s.record(key, value, nil) }

// SetGaugeWithLabels implements hashicorp.MetricSink.
func (s *Sink) SetGaugeWithLabels(key []string, value float32, labels []hashicorp.Label) {
	s.record(key, value, labels)
}

// EmitKey implements hashicorp.MetricSink.
func (s *Sink) EmitKey([]string, float32) {}

// IncrCounter implements hashicorp.MetricSink.
func (s *Sink) IncrCounter(key []string, value float32) { s.record(key, value, nil) }

// IncrCounterWithLabels implements hashicorp.MetricSink.
func (s *Sink) IncrCounterWithLabels(key []string, value float32, labels []hashicorp.Label) {
	s.record(key, value, labels)
}

// AddSample implements hashicorp.MetricSink.
func (s *Sink) AddSample(key []string, value float32) { s.record(key, value, nil) }

// AddSampleWithLabels implements hashicorp.MetricSink.
func (s *Sink) AddSampleWithLabels(key []string, value float32, labels []hashicorp.Label) {
	s.record(key, value, labels)
}
