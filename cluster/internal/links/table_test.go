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
		from.RecordProbe(to.ownID, true)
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
	a.RecordProbe("old", true)
	a.Merge(&clusterpb.ProbeReply{Node: "old", Site: "lyon"}, time.Now())
	if rows := a.Rows(); !rows.Reaches("a", "old") || rows.HasReported("old") || rows["old"].Site != "lyon" {
		t.Errorf("got %v, want a link to the old node, and only its site", rows)
	}
}
