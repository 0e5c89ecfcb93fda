package links

import (
	"testing"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
)

func TestRowExpiresAlthoughOthersRelayIt(t *testing.T) {
	now := time.Unix(1000, 0)
	table := func(id string) *Table { return New(id, "site-"+id, "", func() time.Time { return now }) }
	probe := func(from, to *Table) {
		reply, sent := &clusterpb.ProbeReply{Node: to.ownID, Links: to.Rows()}, now
		now = now.Add(time.Second)
		from.Merge(reply, sent)
		from.RecordProbe(to.ownID, sent, true)
	}
	a, b, c := table("a"), table("b"), table("c")
	probe(c, b)
	probe(b, c)
	probe(a, b)
	if !a.Rows().Reaches("c", "b") {
		t.Fatalf("got %v, want the row of c by way of b", a.Rows())
	}
	for range 7 {
		probe(b, a)
		probe(a, b)
	}
	if rows := a.Rows(); rows.HasReported("c") || rows["c"].Site != "site-c" {
		t.Errorf("got %v, want only the site of c", rows)
	}
}

func TestOlderReleaseHasUnknownLinks(t *testing.T) {
	a := New("a", "", "", time.Now)
	a.RecordProbe("old", time.Now(), true)
	a.Merge(&clusterpb.ProbeReply{Node: "old", Site: "lyon"}, time.Now())
	if rows := a.Rows(); !rows.Reaches("a", "old") || rows.HasReported("old") || rows["old"].Site != "lyon" {
		t.Errorf("got %v, want a link to the old node, and only its site", rows)
	}
}

func TestRoundTripIgnoresHandshakesAndLostPackets(t *testing.T) {
	now := time.Unix(1000, 0)
	a := New("a", "", "", func() time.Time { return now })
	for i, step := range []struct{ tookMs, wantMs int64 }{
		{1200, 0}, {900, 0}, {300, 301}, {900, 301}, {500, 301}, {500, 301}, {500, 301}, {500, 501},
	} {
		sent := now
		now = now.Add(time.Duration(step.tookMs) * time.Millisecond)
		a.RecordProbe("b", sent, true)
		if got := a.Rows()["a"].RoundTripsMs[0]; got != step.wantMs {
			t.Errorf("after probe %d: got %d ms, want %d", i, got, step.wantMs)
		}
	}
}

func TestBacklog(t *testing.T) {
	now := time.Unix(1000, 0)
	clock := func() time.Time { return now }
	a, leader := New("a", "", "", clock), New("leader", "", "", clock)
	for _, step := range []struct {
		what                 string
		seconds, own, leader int64
		want                 [4]int64
	}{
		{"the first probe", 0, 0, 5000, [4]int64{}},
		{"many entries are on their way", 5, 5000, 9000, [4]int64{}},
		{"too soon to tell", 1, 8990, 9000, [4]int64{}},
		{"behind", 4, 8995, 9005, [4]int64{10, 5000, 3995, 5}},
		{"stuck", 5, 8995, 9010, [4]int64{15, 10_000, 3995, 10}},
		{"caught up", 1, 9010, 9020, [4]int64{}},
		{"after a partition", 60, 9010, 9900, [4]int64{}},
	} {
		now = now.Add(time.Duration(step.seconds) * time.Second)
		reply := &clusterpb.ProbeReply{AppliedIndex: uint64(step.leader), StoredBytes: step.leader}
		a.receivedBytes.Store(step.own)
		a.CompareWithLeader(uint64(step.own), reply)
		leader.Merge(&clusterpb.ProbeReply{Node: "a", Links: a.Rows()}, now)
		b := leader.Rows()["a"].Backlog
		got := [4]int64{int64(b.GetEntries()), b.GetMeasuredMs(), b.GetReceivedBytes(), b.GetWrittenBytes()}
		if got != step.want || leader.AnyoneBehind() != (b != nil) {
			t.Errorf("%s: got %v and %t, want %v", step.what, got, leader.AnyoneBehind(), step.want)
		}
	}
}
