package fsmtest

import (
	"bytes"
	"crypto/sha256"
	"math"
	"reflect"
	"regexp"
	"slices"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/fsm/usage"
)

// This file checks that a state is consistent. A state consists of stored rows, and of data that is derived from them
// and updated with each change: indexes, totals and a digest. The checks compute the derived data again from the rows.
// A "write" is a row of the audit trail.

// Equal fails the test with a diff unless got equals want. Empty and nil collections count as equal.
func Equal[T any](t TB, what string, got, want T) {
	t.Helper()
	if reflect.DeepEqual(got, want) {
		// DeepEqual is much faster than cmp, which is needed only to show a difference.
		return
	}
	opts := cmp.Options{cmp.Exporter(func(reflect.Type) bool { return true }), cmpopts.EquateEmpty()}
	if diff := cmp.Diff(want, got, opts); diff != "" {
		t.Fatalf("%s (-want +got):\n%s", what, diff)
	}
}

// SameMessage fails the test unless two protobuf messages are equal.
func SameMessage(t TB, what string, got, want proto.Message) {
	t.Helper()
	if !proto.Equal(got, want) {
		t.Fatalf("%s is\n%s\ninstead of\n%s", what, prototext.Format(got), prototext.Format(want))
	}
}

// CheckState recomputes the digest, indexes and totals from the rows, and compares them with the
// state's.
func CheckState(t TB, s *fsm.State) {
	t.Helper()
	allRows := func(store.Row) bool { return true }
	if got, want := s.Checksum, recomputedDigest(s, allRows); got != want {
		t.Fatalf("the running digest %x is not that of the rows, %x", got, want)
	}
	want := recomputedIndexes(s)
	Equal(t, "index by contract", s.InstancesByContract.Keys.Items(), want.InstancesByContract.Keys.Items())
	Equal(t, "names", s.InstancesByName.Keys(), want.InstancesByName.Keys())
	Equal(t, "serial numbers by name", s.InstancesByName.Values(), want.InstancesByName.Values())
	Equal(t, "request ids", s.RequestIndex.Keys(), want.RequestIndex.Keys())
	Equal(t, "answers", s.RequestIndex.Values(), want.RequestIndex.Values())
	if s.WriteBytes != want.WriteBytes {
		t.Fatalf("the writes have %d bytes, not %d", want.WriteBytes, s.WriteBytes)
	}
	checkChain(t, s)
	Equal(t, "contracts with allocations", s.Allocated.Keys(), want.Allocated.Keys())
	Equal(t, "allocations", s.Allocated.Values(), want.Allocated.Values())
	checkAccounts(t, s)
	CheckDerived(t, s)
}

// recomputedDigest adds up the hashes of all rows that pass the filter. A hash is added as four 64-bit numbers, its
// lanes. Each row is hashed again, except for a write, whose hash is a link of the chain that checkChain verifies.
func recomputedDigest(s *fsm.State, include func(store.Row) bool) (sum store.Lanes) {
	var e store.Encoder
	add := func(kind store.RecordKind, r store.Row) {
		if !include(r) {
			return
		}
		hashed := r.RowHash()
		if _, isWrite := r.(*trail.Write); !isWrite {
			hash := sha256.Sum256(e.Record(kind, r))
			hashed = store.LanesOf(&hash)
		}
		for i, lane := range hashed {
			sum[i] += lane
		}
	}

	add(base.MetaKind, s.Meta)
	s.Declare(func(x store.Named) {
		if table, ok := x.Collection.(store.Stored); ok {
			for r := range table.Scan {
				add(table.Kind(), r)
			}
		}
	})
	return sum
}

// recomputedIndexes rebuilds each index without using the code under test.
func recomputedIndexes(s *fsm.State) *fsm.State {
	want := fsm.New()
	for _, instance := range s.InstanceTable.Values() {
		want.AddKey(&want.InstancesByContract, store.OwnedID{Owner: instance.Contract, ID: instance.Serial})
		want.SetEntry(&want.InstancesByName, instance.Contract+"\x00"+instance.Name, instance.Serial)
	}
	for _, c := range s.ContractTable.Values() {
		if !c.Ended {
			want.AddKey(&want.Deadlines, base.Deadline{Ms: c.Doc.Ends().UnixMilli(), Name: c.Key()})
		}
		totals := recomputedAllocations(s, c.Key())
		if len(totals) > 0 {
			want.SetEntry(&want.Allocated, c.Key(), totals)
		}
	}
	for _, w := range s.WriteTable.Values() {
		want.WriteBytes += trail.WriteOverhead + uint64(len(w.Body())+len(w.Outcome()))
		// The index finds the answer to a retry. A stray write, such as one that reused a request id, answers none.
		if w.RequestID() != "" && !w.IgnoredByRetries {
			want.SetEntry(&want.RequestIndex, w.Actor()+"\x00"+w.RequestID(), w.Seq)
		}
	}
	return want
}

// recomputedAllocations adds up the allocations of a contract's instances, and omits the totals that are 0.
func recomputedAllocations(s *fsm.State, contract string) base.Quantities {
	sums := map[string]uint64{}
	for _, instance := range s.InstanceTable.Values() {
		if instance.Contract == contract {
			for _, x := range instance.Allocation {
				sums[x.Name] += x.N
			}
		}
	}
	return slices.DeleteFunc(base.QuantitiesOf(sums), func(x base.Quantity) bool { return x.N == 0 })
}

// checkChain verifies the audit chain from the oldest row in the state to the head.
func checkChain(t TB, s *fsm.State) {
	t.Helper()
	last, head, beforeOldest := s.View().Chain()
	chain := beforeOldest
	seq := last - uint64(s.View().WriteCount()) // the number before that of the oldest write
	for _, w := range s.View().WritesAfter(0, math.MaxInt) {
		seq++
		if w.Seq != seq {
			t.Fatalf("write %d stands where %d belongs", w.Seq, seq)
		}
		chain = trail.NextChain(chain, w.Proto())
		if chain != w.Chain {
			t.Fatalf("write %d does not match the hash chain", seq)
		}
	}
	if seq != last || chain != head {
		t.Fatalf("the trail ends with write %d instead of %d, chain %x instead of %x", seq, last, chain, head)
	}
}

// CheckRestored compares a state with the state restored from its snapshot.
func CheckRestored(t TB, s *fsm.State) *fsm.State {
	t.Helper()
	snapshot := SnapshotBytes(t, s.View())
	restored := MustRestore(t, snapshot)
	if got, want := restored.Digest(), s.Digest(); got != want {
		t.Fatalf("the restored state has digest %s instead of %s", got, want)
	}
	if !bytes.Equal(SnapshotBytes(t, restored.View()), snapshot) {
		t.Fatal("the restored state's snapshot has other bytes")
	}
	CheckState(t, restored)
	SameDerived(t, s, restored)
	return restored
}

// CheckDigest recomputes the digest by restoring a snapshot.
func CheckDigest(t TB, s *fsm.State) {
	if got, want := MustRestore(t, SnapshotBytes(t, s.View())).Digest(), s.Digest(); got != want {
		t.Fatalf("restored, the state has digest %s instead of %s", got, want)
	}
}

// LicensingDigest returns a digest of the rows that a refused command must not change. It leaves out the rows that
// only record events: the audit trail, usage, denials, shortages and notifications.
func LicensingDigest(s *fsm.State) store.Lanes {
	return recomputedDigest(s, func(r store.Row) bool {
		switch r.(type) {
		case *trail.Write, *usage.Usage, *accounts.Episode, *notices.Notice, *notices.Delivery,
			*usage.Denial, *usage.ProductShortage:
			return false
		}
		return true
	})
}

var placeholder = regexp.MustCompile(`\{[a-z_]*\}`)

// CheckRefusalText checks that a refusal's texts are sentences with every placeholder filled in.
func CheckRefusalText(t TB, r *fsmpb.Refusal) {
	t.Helper()
	if r == nil {
		return
	}
	const minSentenceBytes = 10
	for _, text := range []string{refusals.Detail(r), refusals.Next(r)} {
		if len(text) < minSentenceBytes || placeholder.MatchString(text) || text[len(text)-1] != '.' {
			t.Fatalf("refusal %s reads %q", r.Code, text)
		}
	}
}

// Miscounted returns the names of the counts and indexes that differ from what the rows give (D6).
func Miscounted(t TB, s *fsm.State) []string {
	t.Helper()
	names, err := s.View().Miscounted(nil)
	if err != nil {
		t.Fatalf("check the counts (rule D6): %v", err)
	}
	return names
}

// CheckDerived checks that a state's counts and indexes are those that its rows give (D6).
func CheckDerived(t TB, s *fsm.State) {
	t.Helper()
	if names := Miscounted(t, s); len(names) > 0 {
		// A comparison with the restored state shows the entries that differ.
		SameDerived(t, s, MustRestore(t, SnapshotBytes(t, s.View())))
		t.Fatalf("D6: at index %d, %v don't agree with the rows", s.LastIndex, names)
	}
}

// SameDerived checks that two states have the same counts and indexes.
func SameDerived(t TB, got, want *fsm.State) {
	t.Helper()
	wanted := map[string]store.Derived{}
	want.Declare(func(x store.Named) { wanted[x.Name], _ = x.Collection.(store.Derived) })
	got.Declare(func(x store.Named) {
		if data, ok := x.Collection.(store.Derived); ok && !data.Equal(wanted[x.Name]) {
			allFields := cmp.Exporter(func(reflect.Type) bool { return true })
			diff := cmp.Diff(wanted[x.Name].Entries(), data.Entries(), allFields, cmpopts.IgnoreTypes(&pools.Pool{}))
			t.Fatalf("D6: at index %d, %s doesn't agree with the rows (-want +got):\n%s", got.LastIndex, x.Name, diff)
		}
	})
}
