package fsm

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// restorationOf returns the commands that restore a backup of s.
func restorationOf(t tb, s *State) (list []*fsmpb.Body) {
	t.Helper()
	complete, err := mustRestore(t, snapshotBytes(t, s.View())).SplitForRestore(func(part *fsmpb.StageRestoration) error {
		list = append(list, &fsmpb.Body{Kind: &fsmpb.Body_StageRestoration{StageRestoration: part}})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return append(list, completeBody(complete))
}

// halved splits the only part of a restoration into two.
func halved(list []*fsmpb.Body) []*fsmpb.Body {
	data, complete := list[0].GetStageRestoration().Data, store.Clone(list[1].GetCompleteRestoration())
	complete.Parts = 2
	return []*fsmpb.Body{partBody(1, data[:len(data)/2]), partBody(2, data[len(data)/2:]), completeBody(complete)}
}

// A restoration goes through the log in parts and leaves one audit row. A repeated request does not
// restore again (E1).
func TestRestorationThroughTheLog(t *testing.T) {
	r := busy(t)
	list := halved(restorationOf(t, r.s))
	digest := r.s.Digest().String()
	r.must(resizeBody(3, primary(1)))
	lost := r.must(createBody("themis", "lost", primary(1))).GetInstance().Instance.Serial
	last, _, _ := r.s.View().Chain()
	for _, body := range list[:2] {
		r.must(body)
		if now, _, _ := r.s.View().Chain(); now != last {
			t.Fatal("a part has a row in the audit trail")
		}
		checkState(t, r.s)
		r.s = checkRestored(t, r.s)
	}
	if o := r.send("the-restoration", list[2]); o.Refusal != nil || o.Index != r.s.LastIndex {
		t.Fatalf("the restore has the outcome %v, want success at the last index", o)
	}
	checkState(t, r.s)
	checkRestored(t, r.s)
	rows := r.s.View().WritesAfter(last, 10)
	if len(rows) != 1 || rows[0].KindName() != "restore_backup" || !bytes.Contains(rows[0].RestoredJSON(), []byte(digest)) {
		t.Errorf("the rows since are %+v", rows)
	}
	if _, refusal := r.s.View().Instance(lost); refusal == nil || r.s.restoration.Len() != 0 {
		t.Errorf("instance %d is still there, or one of %d parts", lost, r.s.restoration.Len())
	}
	next := r.must(createBody("themis", "next", primary(1))).GetInstance().Instance.Serial
	if next <= lost {
		t.Errorf("serial number %d is used twice", next)
	}
	if o := r.send("the-restoration", list[2]); !o.Repeated || o.Refusal != nil {
		t.Errorf("asked for again: %v", o)
	}
	other := store.Clone(list[2].GetCompleteRestoration())
	other.BackupSha256 = "another backup's"
	if o := r.send("the-restoration", completeBody(other)); o.Refusal.GetCode() != string(refusals.IdempotencyMismatch) {
		t.Errorf("the same id for another backup: %v", o)
	}
	if _, refusal := r.s.View().Instance(next); refusal != nil {
		t.Error("the backup was restored again")
	}
}

// A refused restoration changes neither the contents nor the audit trail.
func TestRestorationIsRefusedWhole(t *testing.T) {
	r := busy(t)
	list := halved(restorationOf(t, r.s))
	r.must(resizeBody(3, primary(1)))
	complete := func(change func(c *fsmpb.CompleteRestoration)) *fsmpb.Body {
		c := store.Clone(list[2].GetCompleteRestoration())
		change(c)
		return completeBody(c)
	}
	same := func(*fsmpb.CompleteRestoration) {}
	damaged := slices.Clone(list[1].GetStageRestoration().Data)
	damaged[len(damaged)/2] ^= 1
	both := sha256.Sum256(slices.Concat(list[0].GetStageRestoration().Data, damaged))
	for _, c := range []struct {
		name string
		log  []*fsmpb.Body
		want refusals.Code
	}{
		{"nothing is staged", []*fsmpb.Body{complete(same)}, refusals.StagingIncomplete},
		{"no parts at all", []*fsmpb.Body{complete(func(c *fsmpb.CompleteRestoration) { c.Parts = 0 })}, refusals.Invalid},
		{"a part is missing", []*fsmpb.Body{list[0], complete(same)}, refusals.StagingIncomplete},
		{"parts out of order", []*fsmpb.Body{list[1]}, refusals.StagingIncomplete},
		{"a part twice", []*fsmpb.Body{list[0], list[1], list[1]}, refusals.StagingIncomplete},
		{
			"a part too many", []*fsmpb.Body{
				list[0], list[1], complete(func(c *fsmpb.CompleteRestoration) { c.Parts = 1 }),
			}, refusals.StagingIncomplete,
		},
		{"a newer restoration has begun", []*fsmpb.Body{list[0], list[1], list[0], complete(same)}, refusals.StagingIncomplete},
		{
			"another checksum", []*fsmpb.Body{
				list[0], list[1], complete(func(c *fsmpb.CompleteRestoration) { c.Sha256 = make([]byte, 32) }),
			}, refusals.Invalid,
		},
		{
			"a damaged part", []*fsmpb.Body{
				list[0], partBody(2, damaged), complete(func(c *fsmpb.CompleteRestoration) { c.Sha256 = both[:] }),
			}, refusals.Invalid,
		},
		{"part 0", []*fsmpb.Body{partBody(0, []byte("x"))}, refusals.Invalid},
		{"an empty part", []*fsmpb.Body{partBody(1, nil)}, refusals.Invalid},
		{"a part that is too long", []*fsmpb.Body{partBody(1, make([]byte, MaxRestorationPart+1))}, refusals.Invalid},
		{"too many parts", []*fsmpb.Body{partBody(MaxRestorationParts+1, []byte("x"))}, refusals.Invalid},
	} {
		t.Run(c.name, func(t *testing.T) {
			r.s.dropRestoration()
			before, last := licensing(r.s), r.s.Counters.LastWrite
			for _, body := range c.log[:len(c.log)-1] {
				r.must(body)
			}
			r.refused(c.want, c.log[len(c.log)-1])
			r.s.dropRestoration()
			if licensing(r.s) != before || r.s.Counters.LastWrite != last {
				t.Error("the state was changed")
			}
		})
	}
}

// C2: the state machine itself refuses a backup with another vendor's contracts, whoever proposes
// it.
func TestRestorationOfUnsignedContracts(t *testing.T) {
	theirs := &replica{t: t, s: New(), now: testEpoch}
	theirs.must(&fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: &fsmpb.Initialise{
		ClusterId: "forged", VendorKeys: [][]byte{public(strangerKey)}, SigningKey: public(testKey(9)),
	}}})
	theirs.must(contractBody(mustSign(t, testContract("free", 1, map[string]uint64{"primary": 1000}), strangerKey)))
	r := busy(t)
	before := r.s.View().WritesAfter(0, 1000)
	list := restorationOf(t, theirs.s)
	r.must(list[0])
	refusal := r.refused(refusals.Invalid, list[1])
	if _, there := r.s.View().Contract("free"); there || len(r.s.View().WritesAfter(0, 1000)) != len(before) {
		t.Errorf("%s, and the contract is there: %t", refusals.Detail(refusal), there)
	}
}

// D4: the parts of an unfinished restoration expire, and nothing else is due afterwards.
func TestUnfinishedRestorationIsDropped(t *testing.T) {
	r := newReplica(t)
	list := restorationOf(t, busy(t).s)
	r.must(list[0])
	due, ok := r.s.View().NextDue()
	if want := r.now.Add(RestorationTTL * time.Second).UnixMilli(); !ok || due != want {
		t.Fatalf("the next end is due at %d, %t; the parts end at %d", due, ok, want)
	}
	r.now = r.now.Add(RestorationTTL*time.Second - time.Millisecond)
	r.must(expireBody())
	if r.s.restoration.Len() != 1 {
		t.Fatal("dropped too early")
	}
	r.now = r.now.Add(time.Millisecond)
	r.must(expireBody())
	if _, due := r.s.View().NextDue(); r.s.restoration.Len() != 0 || due {
		t.Errorf("%d parts are left, and something is due: %t", r.s.restoration.Len(), due)
	}
}

// A replica must stop at a backup that only a newer build can read. If it refused the command
// instead, it would diverge from the others.
func TestRestorationFromANewerBuildStops(t *testing.T) {
	snapshot := snapshotBytes(t, busy(t).s.View())
	newer := slices.Clone(snapshot)
	binary.BigEndian.PutUint32(newer[len(snapshotMagic):], SnapshotVersion+1)
	header, rows := records(t, snapshot)
	unknown := protowire.AppendBytes(protowire.AppendTag(nil, 99, protowire.BytesType), []byte("new"))
	for name, snapshot := range map[string][]byte{
		"a newer version": newer, "a row of a new kind": forge(t, header, append(rows, frame(unknown))...),
	} {
		r := busy(t)
		n := uint16(len(snapshot))
		data := append([]byte{1, byte(n), byte(n >> 8), ^byte(n), ^byte(n >> 8)}, snapshot...)
		sum := sha256.Sum256(data)
		r.must(partBody(1, data))
		before := r.s.Digest()
		entry := mustEntry(t, 1, r.now.Add(time.Hour),
			mustCommand(t, "x", completeBody(&fsmpb.CompleteRestoration{Parts: 1, Sha256: sum[:]})))
		if _, err := r.s.Apply(r.s.LastIndex+1, 1, entry); !errors.Is(err, store.ErrSnapshotVersion) || r.s.Digest() != before {
			t.Errorf("%s: %v; the state was changed: %t", name, err, r.s.Digest() != before)
		}
	}
}

// A restoration must be first in its entry. Otherwise no view would ever hold the audit rows of the
// earlier commands.
func TestRestorationComesFirst(t *testing.T) {
	r := busy(t)
	list := restorationOf(t, r.s)
	r.must(list[0])
	outcomes, err := r.s.Apply(r.s.LastIndex+1, 1, mustEntry(t, 1, r.now,
		mustCommand(t, "a", createBody("themis", "before", primary(1))), mustCommand(t, "b", list[1])))
	if err != nil || outcomes[0].Refusal != nil || outcomes[1].Refusal.GetCode() != string(refusals.Invalid) {
		t.Errorf("got %v, %v, want the first command to succeed and the second to be invalid", outcomes, err)
	}
}
