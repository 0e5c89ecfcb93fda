package audit_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/audittest"
	"github.com/licet/licet/internal/audit/verify"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// writeTrail writes the directory of a node that lacks some entries, and starts a file at others. All files are closed.
func writeTrail(t testing.TB, entries []*trail.Write, lacks func(seq uint64) bool, starts ...uint64) auditdir.Options {
	t.Helper()
	o := audittest.PackOptions(t, 1<<20)
	var text []byte
	var chain auditfile.Hash
	first := uint64(1)
	startFile := func(seq uint64) {
		first = seq
		text = auditfile.AppendHeader(nil, auditfile.Header{
			Version: auditfile.Version, Node: o.Node, FirstSeq: seq, HashBefore: chain, OldestRetainedSeq: 1,
		})
	}
	save := func() { must(t, os.WriteFile(filepath.Join(o.Dir, auditdir.FileName(first)), text, 0o600)) }
	startFile(1)
	next := uint64(1)
	for _, entry := range entries {
		if lacks(entry.Seq) {
			chain = entry.Chain
			continue
		}
		if next < entry.Seq {
			text = auditfile.AppendGap(text, auditfile.Gap{From: next, To: entry.Seq - 1, HashAfter: &chain})
		}
		if entry.Seq > first && slices.Contains(starts, entry.Seq) {
			save()
			startFile(entry.Seq)
		}
		text, chain, next = new(auditfile.LineEncoder).Append(text, entry), entry.Chain, entry.Seq+1
	}
	save()
	startFile(next)
	save()
	return o
}

func packAll(t testing.TB, o auditdir.Options) {
	t.Helper()
	o.MaxTotalBytes = 1 // all closed files take too much room
	must(t, (&audit.Packer{Options: o}).Pack(0, t.Context().Err))
}

func splicerFor(t testing.TB, o auditdir.Options, eraser *trail.Eraser) audit.Splicer {
	keys := audittest.ClusterAnchors().Keys
	return audit.Splicer{
		Options: o, WorkDir: t.TempDir(),
		Verify: func(f auditdir.File) error { return verify.CheckPacked(f, keys, t.Context().Err) },
		Erasure: audit.Erasure{
			NameEraser: eraser, SigningKey: audittest.ClusterKey, TrustedKeys: keys, Yield: t.Context().Err,
		},
	}
}

// fill fills the gaps of a directory from another one, as a node does.
func fill(t testing.TB, s audit.Splicer, from auditdir.Options) error {
	t.Helper()
	list, _, err := auditdir.ListFiles(from.Dir)
	must(t, err)
	for _, f := range slices.Backward(list[:len(list)-1]) {
		if !f.IsPacked() {
			var packed bytes.Buffer
			must(t, audit.PackPart(&packed, f, math.MaxUint64, from.SignPack, t.Context().Err))
			f.Path = filepath.Join(s.WorkDir, "received.pack")
			must(t, os.WriteFile(f.Path, packed.Bytes(), 0o600))
		}
		for {
			gaps, err := auditdir.FindGaps(s.Dir)
			must(t, err)
			splice, err := s.Prepare(f, gaps, math.MaxUint64)
			if err != nil {
				return err
			} else if splice == nil {
				break
			}
			must(t, s.Insert(splice, nil))
		}
	}
	return nil
}

// Whichever entries two nodes lack, and wherever their files end, one gets all that the other has.
func TestGapsAreFilledFromAnotherNode(t *testing.T) {
	o := audittest.NewOffice(t, rules.Newest)
	o.Work(130)
	last := uint64(len(o.Entries))
	rapid.Check(t, func(r *rapid.T) {
		draw := func() (auditdir.Options, func(uint64) bool) {
			edges := rapid.SliceOfN(rapid.Uint64Range(1, last), 0, 6).Draw(r, "the ends of gaps")
			lacks := func(seq uint64) bool {
				isLater := func(edge uint64) bool { return edge > seq }
				return seq < last && len(slices.DeleteFunc(slices.Clone(edges), isLater))%2 == 1
			}
			starts := rapid.SliceOfN(rapid.Uint64Range(1, last), 0, 5).Draw(r, "files")
			node := writeTrail(t, o.Entries, lacks, starts...)
			if rapid.Bool().Draw(r, "packed") {
				packAll(t, node)
			}
			return node, lacks
		}
		own, ownLacks := draw()
		other, otherLacks := draw()
		if err := fill(t, splicerFor(t, own, trail.NewEraser()), other); err != nil {
			r.Fatal(err)
		}

		sum := audittest.MustVerify(t, audittest.ClusterAnchors(), own.Dir, other.Dir)
		if sum.Damaged() {
			r.Fatalf("the result is damaged: %v %v", sum.Reports[0].Faults, sum.Conflicts)
		}
		stored := map[uint64]bool{}
		entries, err := auditdir.ReadEntries(own.Dir, 0, math.MaxInt)
		for _, entry := range entries {
			stored[entry.Seq] = true
		}
		gaps, gapsErr := auditdir.FindGaps(own.Dir)
		must(t, cmp.Or(err, gapsErr))
		for seq := uint64(1); seq <= last; seq++ {
			isLost := ownLacks(seq) && otherLacks(seq)
			mustBeStored := !isLost && !o.Renewals[seq] && !o.Denials[seq]
			if gaps.Has(seq) != isLost || mustBeStored && !stored[seq] {
				r.Fatalf("entry %d: lost %t, stored %t, and the gaps are %v", seq, isLost, stored[seq], gaps)
			}
		}
	})
}

// Files that begin at the same entry are replaced whole, so that each repeat of a denial counts once.
func TestFilledGapCountsEachDenialOnce(t *testing.T) {
	o := audittest.NewOffice(t, rules.Newest)
	o.Work(130)
	own := writeTrail(t, o.Entries, func(seq uint64) bool { return 100 <= seq && seq < 150 }, 50, 200)
	other := writeTrail(t, o.Entries, func(uint64) bool { return false }, 50, 200)
	packAll(t, own)
	packAll(t, other)
	must(t, fill(t, splicerFor(t, own, trail.NewEraser()), other))
	if _, _, denials := o.WantAllDecisions(own.Dir); denials != 130 {
		t.Errorf("the trail has %d denials, want 130", denials)
	}
	audittest.WantIntact(t, own.Dir, other.Dir)
}

func TestFalseFilesFillNoGap(t *testing.T) {
	o, another := audittest.NewOffice(t, rules.Newest), audittest.NewOffice(t, rules.Newest)
	another.Leave()
	o.Work(30)
	another.Work(30)
	all := func(uint64) bool { return false }
	forged := writeTrail(t, o.Entries, all)
	forged.SignPack = audittest.SealWith(audittest.StrangerKey)
	for name, x := range map[string]struct {
		source auditdir.Options
		want   error
	}{
		"signed by a stranger": {forged, auditfile.ErrDamaged},
		"of another trail":     {writeTrail(t, another.Entries[:40], all), audit.ErrOtherTrail},
	} {
		own := writeTrail(t, o.Entries, func(seq uint64) bool { return seq <= 40 })
		err := fill(t, splicerFor(t, own, trail.NewEraser()), x.source)
		gaps, _ := auditdir.FindGaps(own.Dir) // an error gives no gaps
		if !errors.Is(err, x.want) || fmt.Sprint(gaps) != "[entries 1 to 40]" {
			t.Errorf("a file %s: got %v and the gaps %v, want %v", name, err, gaps, x.want)
		}
	}
}

func TestFetchedEntriesLoseErasedNames(t *testing.T) {
	o := audittest.NewOffice(t, rules.Newest)
	o.Work(30)
	own := writeTrail(t, o.Entries, func(seq uint64) bool { return seq <= 40 })
	other := writeTrail(t, o.Entries, func(uint64) bool { return false })
	must(t, fill(t, splicerFor(t, own, trail.EraserOf([]string{"person-3"}, []string{"pc-person-3"})), other))
	entries, err := auditdir.ReadEntries(own.Dir, 0, math.MaxInt)
	must(t, err)
	var text []byte
	for _, entry := range entries {
		text = slices.Concat(text, entry.Body(), entry.Outcome())
	}
	if bytes.Contains(text, []byte("person-3")) || !bytes.Contains(text, []byte("person-4")) {
		t.Error("want person-4 in the entries, and not person-3")
	}
	audittest.WantIntact(t, own.Dir, other.Dir)
}
