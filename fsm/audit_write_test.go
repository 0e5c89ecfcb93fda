package fsm_test

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// The view after an entry holds all audit rows of that entry, whatever the limit. Otherwise a row
// could be gone before a node copies it into its files.
func TestViewHasAllRowsOfItsEntry(t *testing.T) {
	r := NewReplica(t)
	meta := store.Edit(r.State.Meta)
	meta.Settings.RequestLimit = 3
	r.State.SetMetaAndRules(meta)
	last := uint64(1)
	for entry := range 4 {
		var commands []*fsmpb.Command
		for i := range 10 {
			commands = append(commands, MustCommand(t, fmt.Sprintf("%d-%d", entry, i), RemoveInstanceBody(7)))
		}
		data := MustEntry(t, 1, r.Now.Add(time.Duration(entry)*time.Hour*2), commands...)
		if _, err := r.State.Apply(r.State.LastIndex+1, 1, data); err != nil {
			t.Fatal(err)
		}
		v := r.State.View()
		rows := v.WritesAfter(last, 100)
		if len(rows) != 10 || rows[0].Seq != last+1 {
			t.Fatalf("after entry %d the view has %d of its 10 rows", entry, len(rows))
		}
		last += 10
		if oldest := v.OldestWrite(); entry > 0 && oldest != last-9 {
			t.Errorf("after entry %d the oldest row is %d: those of the entries before are beyond the limit", entry, oldest)
		}
	}
}

// An audit row survives conversion to protobuf and back, and continues the chain.
func TestWriteThroughItsMessage(t *testing.T) {
	r := NewReplica(t)
	r.Must(ContractBody(MustSign(t, NewContract("acme", 1, map[string]uint64{"primary": 30}), VendorKey)))
	r.Must(InstanceBody("acme", "one", Primary(5)))
	v := r.State.View()
	_, head, before := v.Chain()
	kinds := map[string]bool{}
	for _, w := range v.WritesAfter(0, 10) {
		got, err := trail.WriteFromProto(proto.Clone(w.Proto()).(*fsmpb.WriteRecord))
		if err != nil {
			t.Fatal(err)
		}
		if !proto.Equal(got.Proto(), w.Proto()) || trail.NextChain(before, got.Proto()) != w.Chain {
			t.Errorf("row %d came back as %v", w.Seq, got)
		}
		before = w.Chain
		kinds[w.KindName()] = true
		if o, err := got.DecodeOutcome(); err != nil || o.Refusal != nil {
			t.Errorf("row %d: %v %v", w.Seq, o, err)
		}
	}
	if before != head || !kinds["initialise"] || !kinds["put_contract"] || !kinds["create_instance"] {
		t.Errorf("kinds %v, head %x, chain %x", kinds, head, before)
	}
	if name := trail.KindName(9999) + trail.KindName(1<<31); name != "" {
		t.Errorf("unknown kinds are called %q", name)
	}
}
