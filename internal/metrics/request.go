package metrics

import (
	"cmp"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/licet/licet/fsm/refusals"
)

// requestFamilies are the metrics that are updated as requests are handled.
var requestFamilies = []Family{
	newHistogram("licet_http_request_seconds",
		"Duration of HTTP requests, by route and status class.").by("route", "class"),
	newGauge("licet_http_requests_underway", "HTTP requests in progress."),
	newCounter("licet_refused_total",
		"Requests and connections rejected by this node's limits, by kind: "+
			"rate_principal, rate_address and rate_unknown (status 429), waits, "+
			"connections or connections_of_address.").by("kind"),
	newCounter("licet_commands_total",
		"Writes that this node received and the cluster processed. The outcome is ok, queued or an error code. "+
			"Each item of a bulk request counts; retries of the same request don't.").by("kind", "outcome"),
	newCounter("licet_command_faults_total",
		"Writes that this node received and could not complete, by error code. "+
			"With outcome_unknown, the cluster may still have applied the write.").by("code"),
	newHistogram("licet_propose_seconds",
		"Time from a write's arrival at this node to its outcome, including retries. "+
			"Excludes renewals that are delayed for batching."),
	newHistogram("licet_forward_seconds",
		"Round-trip time of a batch of writes forwarded from this node to the leader."),
	newHistogram("licet_commit_seconds",
		"Leader only: time until a log entry is on the disks of a quorum and applied."),
	newHistogram("licet_apply_seconds", "Time to apply a log entry to this node's state."),
	newHistogram("licet_queue_wait_seconds", "Time that a write waited on this node before its batch was sent."),
	newHistogram("licet_batch_commands",
		"Writes per batch, by path: commit (a log entry) or forward (a batch sent to the "+
			"leader).").by("path").in("commands"),
	newHistogram("licet_batch_bytes", "Size of the log entries that this node proposed."),
	newHistogram("licet_read_index_seconds", "Time to confirm with the leader that a read is up to date."),
	newHistogram("licet_ticket_wait_seconds",
		"Time that a queued request waited before it was offered a seat. "+
			"Only the leader that made the offer records it."),
	newHistogram("licet_snapshot_seconds", "Time to write a snapshot of the state."),
	newCounter("licet_snapshot_faults_total", "Snapshots that could not be written."),
	newCounter("licet_miscounts_total",
		"Times that this node found that its running counts don't match its data. The cluster then recounts."),
	newCounter("licet_extensions_total",
		"Leases that this node renewed locally because it was isolated by a network partition."),
	newCounter("licet_leader_changes_total",
		"Times that this node learned of a leader: at startup, after a change of leader, or after a period without "+
			"one."),
}

// Requests has the metrics that writes and reads update. Updates allocate nothing, and hold locks only briefly.
type Requests struct {
	// Times in seconds.
	Propose, Forward, Commit, Apply, QueueWait, ReadIndex, Snapshot, TicketWait prometheus.Observer
	// These observe the commands in a log entry, the commands in a forwarded batch, and the size of a log entry.
	EntryCommands, ForwardedCommands, EntryBytes prometheus.Observer
	// requestFamilies explains these counters.
	SnapshotFaults, Miscounts, LeaderChanges, IsolatedRenewals prometheus.Counter

	httpDurations *prometheus.HistogramVec
	inFlight      prometheus.Gauge
	commands      *prometheus.CounterVec
	faults        *prometheus.CounterVec
	refused       *prometheus.CounterVec
}

func newRequests(registry *prometheus.Registry) Requests {
	create := factory{requestFamilies, registry}
	batches := create.histogramVec("licet_batch_commands", batchBuckets)
	r := Requests{
		Propose:           create.histogram("licet_propose_seconds", latencyBuckets),
		Forward:           create.histogram("licet_forward_seconds", latencyBuckets),
		Commit:            create.histogram("licet_commit_seconds", latencyBuckets),
		Apply:             create.histogram("licet_apply_seconds", latencyBuckets),
		QueueWait:         create.histogram("licet_queue_wait_seconds", latencyBuckets),
		ReadIndex:         create.histogram("licet_read_index_seconds", latencyBuckets),
		Snapshot:          create.histogram("licet_snapshot_seconds", snapshotBuckets),
		TicketWait:        create.histogram("licet_ticket_wait_seconds", queueWaitBuckets),
		EntryCommands:     batches.WithLabelValues("commit"),
		ForwardedCommands: batches.WithLabelValues("forward"),
		EntryBytes:        create.histogram("licet_batch_bytes", byteBuckets),
		SnapshotFaults:    create.counter("licet_snapshot_faults_total"),
		LeaderChanges:     create.counter("licet_leader_changes_total"),
		IsolatedRenewals:  create.counter("licet_extensions_total"),
		Miscounts:         create.counter("licet_miscounts_total"),
		httpDurations:     create.histogramVec("licet_http_request_seconds", latencyBuckets),
		inFlight:          create.gaugeVec("licet_http_requests_underway").WithLabelValues(),
		commands:          create.counterVec("licet_commands_total"),
		faults:            create.counterVec("licet_command_faults_total"),
		refused:           create.counterVec("licet_refused_total"),
	}
	r.startAtZero()
	return r
}

// startAtZero creates the series of failures and denials with the value 0, which WithLabelValues does as a side effect.
// Otherwise Prometheus' increase() would miss the first event, because it doesn't see the step from no series to 1.
func (r *Requests) startAtZero() {
	faultCodes := []string{
		"overloaded", "outcome_unknown", "no_leader", "clock_skew", "not_ready", "shutting_down", "timeout",
		"unsupported", "storage_failed",
	}
	for _, code := range faultCodes {
		r.faults.WithLabelValues(code)
	}
	limitKinds := []string{
		"rate_principal", "rate_address", "rate_unknown", "waits", "connections", "connections_of_address",
	}
	for _, kind := range limitKinds {
		r.refused.WithLabelValues(kind)
	}
	for code := range refusals.Codes() {
		// Bursts marks the denials that many callers get at once, as when seats run out.
		if code.Is(refusals.Bursts) {
			r.commands.WithLabelValues("checkout", string(code))
		}
	}
}

// CountOutcome counts a processed command by its kind and its outcome: ok, queued or an error code.
func (r *Requests) CountOutcome(kind, outcome string) {
	r.commands.WithLabelValues(kind, outcome).Inc()
}

// CountFailure counts a command that the node could not complete, by error code.
func (r *Requests) CountFailure(code string) { r.faults.WithLabelValues(code).Inc() }

// Began counts an HTTP request as in progress, until Served is called.
func (r *Requests) Began() { r.inFlight.Inc() }

// Refused counts a request or a connection that one of the node's limits rejected.
func (r *Requests) Refused(kind string) { r.refused.WithLabelValues(kind).Inc() }

var statusClasses = [6]string{"other", "1xx", "2xx", "3xx", "4xx", "5xx"}

// Served records an HTTP request. route is as in the API's description, such as "POST /v1/checkouts", or
// empty for an unknown path. A status of 0 means that the client had disconnected.
func (r *Requests) Served(route string, status int, took time.Duration) {
	class := 0
	if status >= 100 && status < 600 {
		class = status / 100
	}
	r.inFlight.Dec()
	r.httpDurations.WithLabelValues(cmp.Or(route, otherLabel), statusClasses[class]).Observe(took.Seconds())
}
