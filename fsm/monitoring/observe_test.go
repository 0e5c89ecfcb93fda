package monitoring_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

const startMs = 1_800_000_000_000

func newState() *monitoring.State {
	t := fsm.New()
	t.Now.WallMs = startMs
	t.Meta.Rules = rules.Newest
	return &monitoring.State{State: seats.NewState(&t.Tables, &t.Current)}
}

// status returns an observation of the pool flex.cad, which has five seats. Each user has a status line for one.
func status(inUse uint64, users ...string) *fsmpb.Observe {
	f := &fsmpb.ObservedFeature{Name: "cad", Issued: 5, InUse: inUse}
	for _, user := range users {
		f.Lines = append(f.Lines, &fsmpb.ObservedLine{Key: store.Hash64(user), User: user, Client: "pc", Seats: 1})
	}
	return &fsmpb.Observe{Server: "flex", ValidFor: 300, Features: []*fsmpb.ObservedFeature{f}}
}

// observe applies an observation, and checks the leases afterwards. Each is written as "#ID USER SEATS".
func observe(t *testing.T, s *monitoring.State, cmd *fsmpb.Observe, want ...string) {
	t.Helper()
	if _, refusal := s.Observe(cmd); refusal != nil {
		t.Fatalf("the observation failed: %v", refusal)
	}
	var got []string
	for _, x := range s.Leases(leases.LeaseFilter{Limit: 10}) {
		got = append(got, fmt.Sprintf("#%d %s %d", x.Lease.Id, x.Lease.User, x.Lease.Count))
	}
	if !slices.Equal(got, want) {
		t.Fatalf("the leases are %q, want %q", got, want)
	}
}

// O2
func TestStatusLinesBecomeLeases(t *testing.T) {
	s := newState()
	observe(t, s, status(2, "ann", "bob"), "#1 ann 1", "#2 bob 1")
	// A lease lasts as long as its line, and the server's total wins over its lines.
	observe(t, s, status(3, "bob"), "#2 bob 1", "#3 (unnamed) 2")
	observe(t, s, status(1, "bob", "cy"), "#2 bob 1")
}

// O3
func TestJobCountsOnce(t *testing.T) {
	s := newState()
	observe(t, s, status(0))
	ask := &fsmpb.Checkout{
		Pool:    "flex.cad",
		Product: "cad",
		User:    "ann",
		Client:  "pc",
		Count:   1,
		Holder:  make([]byte, leases.HandleHashSize),
	}
	outcome := new(fsmpb.Outcome)
	s.Checkout(outcome, ask)
	if outcome.Refusal != nil {
		t.Fatalf("got %v, want success", outcome.Refusal)
	}
	observe(t, s, status(2, "ann", "bob"), "#1 ann 1", "#2 bob 1")
}

// O6
func TestMissingFeatureMakesPoolStale(t *testing.T) {
	s := newState()
	observe(t, s, status(1, "ann"), "#1 ann 1")
	if p := s.PoolDefinition("flex.cad"); s.PoolIsStale(p) {
		t.Fatal("the pool is stale right after its observation")
	}
	observe(t, s, &fsmpb.Observe{Server: "flex", ValidFor: 300}, "#1 ann 1")
	if p := s.PoolDefinition("flex.cad"); !s.PoolIsStale(p) {
		t.Error("the pool is not stale without its feature")
	}
}

// O8
func TestLogGivesTimesAndIsReadOnce(t *testing.T) {
	s := newState()
	cmd := status(0)
	cmd.Log = &fsmpb.ObservedLog{To: "first"}
	observe(t, s, cmd)

	s.Now.WallMs += 60_000
	checkout := &fsmpb.LogEvent{
		Kind: monitoring.LogOut, Feature: "cad", User: "ann", Client: "pc", Seats: 1, AtMs: startMs + 20_000,
	}
	cmd = status(1, "ann")
	cmd.Log = &fsmpb.ObservedLog{From: "first", To: "second", Events: []*fsmpb.LogEvent{checkout}}
	observe(t, s, cmd, "#1 ann 1")
	if l := s.LeaseTable().Row(1); l.SinceMs != checkout.AtMs {
		t.Errorf("the lease began at %d, want %d", l.SinceMs, checkout.AtMs)
	}
	if _, refusal := s.Observe(cmd); refusal.GetCode() != string(refusals.LogCursorMoved) {
		t.Errorf("the same log again: got %v, want %s", refusal, refusals.LogCursorMoved)
	}
}

// O11: a delta gives back its command whatever has changed, and nothing else if it is damaged.
func FuzzDelta(f *testing.F) {
	f.Add("ann bob cy dee eve", "ann zed cy eve dee", uint32(1))
	f.Add("ann ann ann", "ann ann ann ann", uint32(1<<32-1))
	f.Add("ann bob", "", uint32(9))
	f.Fuzz(func(t *testing.T, before, after string, shift uint32) {
		s := newState()
		s.Observe(status(1, strings.Fields(before)...))
		cmd := status(2, strings.Fields(after)...)
		body := store.AppendSized(nil, cmd, cmd.SizeVT())
		short := monitoring.Shorten(s.Tables, cmd, body).GetObserve()
		if got := monitoring.Expand(s.Tables, short, len(body)); !slices.Equal(got, body) {
			t.Errorf("got %q, want %q", got, body)
		}
		if monitoring.Expand(s.Tables, short, len(body)-1) != nil {
			t.Error("the limit was ignored")
		}
		short.Delta.Pieces[0].Offset += shift
		if got := monitoring.Expand(s.Tables, short, len(body)); got != nil && !slices.Equal(got, body) {
			t.Errorf("a damaged delta gave %q", got)
		}
	})
}
