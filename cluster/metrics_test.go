package cluster_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/metrics"
)

// rare lists the series that may stay at zero in a healthy cluster.
var rare = []string{
	`licet_raft_timeouts_total{timeout="lease"}`, `licet_raft_restore_seconds`,
	`licet_raft_rpc_seconds{rpc="install_snapshot"}`, `licet_snapshot_faults_total`, `licet_miscounts_total`,
	`licet_gossip_health_score`, `licet_gossip_degraded_total`, `licet_gossip_degraded_total{what="probe"}`,
	`licet_gossip_degraded_total{what="timeout"}`,
	`licet_gossip_nodes{state="suspect"}`, `licet_gossip_nodes{state="dead"}`, `licet_gossip_nodes{state="left"}`,
	`licet_gossip_messages_total{message="suspect"}`, `licet_gossip_messages_total{message="dead"}`,
	`licet_http_requests_underway`, `licet_members{suffrage="nonvoter"}`, `licet_leader_contact_age_seconds`,
	// Only the other pools are full.
	`licet_pool_full{pool="cae.fem"}`,
	// Counted products have no seats. One of them has only overage, and the other only uses that are left.
	`licet_pool_full{pool="uses"}`, `licet_pool_tickets_waiting{pool="uses",product="export"}`,
	`licet_pool_seats_used{pool="uses",product="export"}`, `licet_uses_left{contract="uses",product="export"}`,
	`licet_contract_seats{contract="uses",product="export"}`, `licet_contract_seats{contract="uses",product="run"}`,
	`licet_contract_seats_used{contract="uses",product="export"}`, `licet_uses_spent{contract="uses",product="run"}`,
	`licet_contract_seats_used{contract="uses",product="run"}`, `licet_uses_overage{contract="uses",product="run"}`,
	// No site is cut off.
	`licet_extensions_total`, `licet_riding_seats`,
	// These may be 0 in a new cluster, or right after a write.
	`licet_peer_lag_entries`, `licet_clock_offset_seconds`, `licet_apply_lag_entries`, `licet_queue_commands`, `licet_trail_lag_rows`,
	`licet_boltdb_free_pages`, `licet_boltdb_free_bytes`, `licet_boltdb_pending_pages`, `licet_boltdb_open_reads`,
	`licet_boltdb_rebalance_seconds_total`, `licet_boltdb_freelist_bytes`,
	`licet_pool_seats_offered`, `licet_pool_seats_borrowed`, `licet_pool_series_omitted`, `licet_pool_wait_estimate_seconds`,
	`licet_pool_oldest_ticket_age_seconds`, `licet_pool_seats_free`, `licet_pool_seats_reserved`, `licet_projects_open`,
	// No vendor key is revoked here.
	`licet_contracts_key_revoked`,
	// The time is right.
	`licet_time_ahead_seconds`,
	// No log is blocked.
	`licet_log_dropped_lines_total`,
	// No token expires.
	`licet_token_end_timestamp_seconds`,
	// No key is rotated here, and all nodes run the same version.
	`licet_raft_verify_leader_total`,
	// It is random which node becomes a candidate first, and which votes for it.
	`licet_raft_timeouts_total{timeout="heartbeat"}`, `licet_boltdb_get_seconds`, `licet_raft_rpc_seconds{rpc="request_vote"}`,
}

// A working cluster exports the metrics that docs/reference/metrics.md lists, and each of them changes. A
// library metric that is misspelt or was renamed upstream would otherwise stay at 0 unnoticed.
func TestMetricsOfACluster(t *testing.T) {
	if !metrics.HasRaft {
		t.Fatal("this test needs the build tag hashicorpmetrics, without which Raft and memberlist report to nobody: go test -tags=hashicorpmetrics, or make test")
	}
	list := sites(t, 3)
	measured := make([]*metrics.Metrics, len(list))
	var seeds []string
	for i, s := range list {
		measured[i] = metrics.New()
		address := freeAddress(t)
		seeds = append(seeds, address)
		s.options.Metrics, s.options.Gossip = measured[i], &cluster.Gossip{Listen: address, Advertise: address}
	}
	// The libraries of all three nodes report to the first node's metrics. Each node's own counters
	// are separate.
	if err := measured[0].InstallGlobalSink(); err != nil {
		t.Fatal(err)
	}
	for i, s := range list {
		s.options.Gossip.Seeds = seeds
		s.start()
		measured[i].RegisterNode(func() metrics.Sample {
			sample := s.node.Sample()
			// the server adds these
			sample.LastBackupAt, sample.LastBackupCopyAt, sample.BackupInterval = time.Now(), time.Now(), time.Hour
			sample.CopiesBackups = true
			return sample
		})
	}
	for _, s := range list {
		s.ready()
	}
	leader := leaderOf(t, list)
	leader.putSeats()
	leader.spendUses()
	leader.putPool("design", 3600)
	for _, s := range list {
		s.propose(seat("design", s.options.ID))
		if _, _, err := s.node.Read(t.Context(), cluster.Consistency{}); err != nil {
			t.Fatal(err)
		}
	}
	leader.putPool("lab", 3600)
	first := leader.propose(seat("lab", "ann")).GetLease().GetLease().GetId()
	leader.propose(seat("lab", "bob"))
	leader.propose(checkIn(first))
	leader.propose(seat("lab", "cid"))
	nextYear := []*fsmpb.Expiry{{EndsMs: time.Now().AddDate(1, 0, 0).UnixMilli()}}
	fem := &fsmpb.ObservedFeature{Name: "fem", Issued: 2, InUse: 1, Dated: true, Expiries: nextYear}
	for _, features := range [][]*fsmpb.ObservedFeature{{fem}, nil} {
		leader.propose(&fsmpb.Body{Kind: &fsmpb.Body_Observe{Observe: &fsmpb.Observe{Server: "cae", ValidFor: 300, Features: features}}})
	}
	waits := seat("cae.fem", "ann")
	waits.GetCheckout().Product = "fem"
	leader.propose(waits)
	// Nodes without Options.Deliver don't create deliveries, so the test proposes them.
	for _, name := range []string{"chat", "pager"} {
		webhook := &fsmpb.PutWebhook{Name: name, Url: "https://" + name + ".example/"}
		leader.propose(&fsmpb.Body{Kind: &fsmpb.Body_PutWebhook{PutWebhook: webhook}})
	}
	lost := &fsmpb.PostNotices{Nodes: []*fsmpb.NodeSubject{{Node: "oslo", LostMs: 1}}}
	leader.propose(&fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: lost}})
	leader.propose(notices.Attempt{FailedPermanently: true, Reason: "no such address"}.Command(1))
	if err := leader.node.Raft().Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	measured[0].Began()
	measured[0].Served("GET /v1/status", 200, 1)
	measured[0].Refused("waits")
	measured[0].CountFailure("timeout")
	eventually(t, "every figure moves", func() error { return missing(t, measured) })
	eventually(t, "one leads and all are ready", func() error {
		leaders, ready := 0.0, 0.0
		for _, m := range measured {
			leaders, ready = leaders+value(t, m, "licet_leader"), ready+value(t, m, "licet_ready")
		}
		if leaders != 1 || ready != 3 {
			return fmt.Errorf("%v lead, %v are ready", leaders, ready)
		}
		return nil
	})
}

// Only the leader counts an offer, when it commits it. Followers, log replays and snapshot restores
// don't count it again.
func TestTicketWaitIsCountedOnce(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		for _, s := range list {
			s.options.Metrics, s.options.TrailingLogs = metrics.New(), 1
			s.start()
		}
		for _, s := range list {
			s.ready()
		}
		leader := leaderOf(t, list)
		leader.putSeats()
		leader.putPool("lab", 3600)
		first := leader.propose(seat("lab", "ann")).GetLease().GetLease().GetId()
		if o := leader.propose(seat("lab", "bob")); o.GetTicket() == nil {
			t.Fatalf("nobody waits: %v", o)
		}
		counted := func() (n float64) {
			for _, s := range list {
				n += value(t, s.options.Metrics, "licet_ticket_wait_seconds")
			}
			return n
		}
		if n := counted(); n != 0 {
			t.Fatalf("%v offers before there was one", n)
		}
		// Send the request through a follower. The leader must still be the one that counts it.
		follower := another(list, leader)
		if o := follower.propose(checkIn(first)); o.Refusal != nil {
			t.Fatalf("the command was rejected: %v", refusals.Detail(o.Refusal))
		}
		sameDigests(t, list)
		if n, there := counted(), value(t, leader.options.Metrics, "licet_ticket_wait_seconds"); n != 1 || there != 1 {
			t.Fatalf("%v offers were counted, %v of them on the leader", n, there)
		}
		if err := follower.node.Raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		for _, s := range list {
			s.stop()
			s.options.Metrics = metrics.New()
		}
		for _, s := range list {
			s.start()
		}
		for _, s := range list {
			s.ready()
			if _, _, err := s.node.Read(t.Context(), cluster.Consistency{}); err != nil {
				t.Fatal(err)
			}
		}
		if n := counted(); n != 0 {
			t.Errorf("after a restart of all %v offers were counted anew", n)
		}
	})
}

func checkIn(lease uint64) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: lease, Holder: make([]byte, leases.HandleHashSize)}},
	}
}

// startAtZero are the families with a series for each fault, before that has happened.
var startAtZero = []string{"licet_commands_total", "licet_command_faults_total", "licet_refused_total"}

// missing returns an error that lists the metrics that are still zero on all nodes.
func missing(t *testing.T, all []*metrics.Metrics) error {
	t.Helper()
	fed := map[string]bool{}
	known := map[string]metrics.Family{}
	for _, f := range metrics.Families() {
		known[f.Name] = f
	}
	for _, m := range all {
		for _, f := range gathered(t, m) {
			if !strings.HasPrefix(f.GetName(), "licet_") {
				continue
			}
			want, ok := known[f.GetName()]
			if !ok || want.Type != strings.ToLower(f.GetType().String()) || want.Help != f.GetHelp() {
				t.Fatalf("%s (%s, %q) is not as docs/reference/metrics.md has it", f.GetName(), f.GetType(), f.GetHelp())
			}
			for _, x := range f.Metric {
				name := seriesName(f.GetName(), x)
				fed[name] = fed[name] || amount(x) != 0
				fed[f.GetName()] = fed[f.GetName()] || amount(x) != 0
			}
		}
	}
	var errs []error
	for name := range known {
		// Audit copies only have metrics if they are configured, and grace periods during a partition. Other tests
		// cover those.
		conditional := strings.HasPrefix(name, "licet_audit_copy_") || name == "licet_grace_period_left_seconds"
		if _, there := fed[name]; !there && !conditional {
			errs = append(errs, fmt.Errorf("%s is not exported", name))
		}
	}
	for name, moved := range fed {
		family, _, _ := strings.Cut(name, "{")
		if slices.Contains(startAtZero, family) && name != family {
			continue
		}
		if !moved && !slices.Contains(rare, name) && !slices.Contains(rare, family) {
			errs = append(errs, fmt.Errorf("%s stands at 0", name))
		}
	}
	return errors.Join(errs...)
}

func gathered(t *testing.T, m *metrics.Metrics) []*dto.MetricFamily {
	t.Helper()
	all, err := m.Gatherer().Gather()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func value(t *testing.T, m *metrics.Metrics, name string) float64 {
	t.Helper()
	for _, f := range gathered(t, m) {
		if f.GetName() == name {
			return amount(f.Metric[0])
		}
	}
	t.Fatalf("%s is not there", name)
	return 0
}

func amount(x *dto.Metric) float64 {
	if h := x.GetHistogram(); h != nil {
		return float64(h.GetSampleCount())
	}
	return x.GetGauge().GetValue() + x.GetCounter().GetValue()
}

func seriesName(name string, x *dto.Metric) string {
	var labels []string
	for _, l := range x.Label {
		labels = append(labels, fmt.Sprintf("%s=%q", l.GetName(), l.GetValue()))
	}
	if len(labels) == 0 {
		return name
	}
	return name + "{" + strings.Join(labels, ",") + "}"
}

// spendUses leaves one counted product with uses, and another with overage.
func (s *site) spendUses() {
	s.t.Helper()
	c := &signed.Contract{
		ID: "uses", Revision: 1, Customer: "ACME", Email: "a@example.org",
		Start: time.Unix(0, 0).UTC(), Expiry: time.Date(2090, 1, 1, 0, 0, 0, 0, time.UTC),
		Products: map[string]signed.Product{"export": {Model: signed.Counted}, "run": {Model: signed.Counted}},
		Uses:     map[string]signed.Allowance{"export": {Quantity: 1, Overdraft: 5}, "run": {Quantity: 5}},
	}
	document, err := c.Sign(vendor)
	if err != nil {
		s.t.Fatal(err)
	}

	pool := &fsmpb.Pool{Name: "uses", Contract: "uses", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "export"}}}
	use := seat("uses", "ann").GetCheckout()
	use.Product, use.Count, use.Ttl, use.Queue = "export", 2, 0, false
	for _, body := range []*fsmpb.Body{
		fsm.BodyOf(&fsmpb.PutContract{Document: document}),
		fsm.BodyOf(&fsmpb.PutPool{Pool: pool, Create: true}),
		fsm.BodyOf(&fsmpb.ActivatePool{Pool: "uses", Active: true}),
		fsm.BodyOf(&fsmpb.Use{Ask: use}),
	} {
		if o := s.propose(body); o.Refusal != nil {
			s.t.Fatal(refusals.Detail(o.Refusal))
		}
	}
}
