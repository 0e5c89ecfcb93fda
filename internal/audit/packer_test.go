package audit_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/audittest"
	"github.com/licet/licet/internal/audit/verify"
)

func TestHeartbeatsAreFolded(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 8<<20)
	signedRow := o.Work(100)
	audittest.AddCheckpoint(t, options.Dir, audittest.SignCheckpoint(t, signedRow, "lyon", audittest.ClusterKey))
	o.Work(1750)
	bulk, _ := o.MustApply(
		&fsmpb.Body{
			Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: []*fsmpb.Body{o.RenewCommand(0), o.RenewCommand(1)}}},
		},
	)
	ask := o.CheckoutCommand("patient")
	ask.GetCheckout().Queue = true
	_, queued := o.MustApply(ask)
	ticket, _ := o.MustApply(&fsmpb.Body{
		Kind: &fsmpb.Body_KeepTicket{
			KeepTicket: &fsmpb.KeepTicket{Ticket: queued.GetTicket().Ticket.Id, Holder: ask.GetCheckout().Holder},
		},
	})
	o.Renewals[bulk], o.Renewals[ticket] = true, true
	o.Request(
		0,
		&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: 1, Holder: o.Holders[1]}}},
	) // refused, so it stays
	o.PackAll(options)
	// The checkpoint's renewal stays, and the first and last refusal of three quarters of an hour.
	if renewals, refusals, times := o.WantAllDecisions(options.Dir); renewals != 1 || refusals != 6 || times != 1850 {
		t.Errorf("%d renewals, and %d refusals that stand for %d", renewals, refusals, times)
	}
	if r := audittest.WantIntact(t, options.Dir); r.StoredEntries+r.FoldedEntries != uint64(len(o.Entries)) ||
		r.Certification.Checkpoints != 2 {
		t.Errorf("verification: got %+v, %+v; want %d kept or folded entries and 2 checkpoints",
			r, r.Certification, len(o.Entries))
	}
	// A reader who stopped at a folded row goes on with the next one that stayed.
	for after := uint64(0); after < uint64(len(o.Entries)); after += 7 {
		if rows, err := auditdir.ReadEntries(options.Dir, after, 1); err != nil || len(rows) != 1 ||
			rows[0].FirstSeq() != after+1 {
			t.Fatalf("after row %d: %v, %v", after, rows, err)
		}
	}
}

// Reports ask whether somebody got a seat soon after the last refusal.
func TestAGrantEndsASeriesOfRefusals(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 1<<20)
	o.Work(10)
	o.Leave()
	o.CheckOut("script")
	o.Work(20)
	o.PackAll(options)
	rows, _ := auditdir.ReadEntries(options.Dir, 0, 100)
	var times []uint64
	for _, w := range rows {
		if o.Denials[w.Seq] {
			times = append(times, w.Occurrences())
		}
	}
	if !slices.Equal(times, []uint64{1, 9, 1, 19}) {
		t.Errorf("occurrences of the kept denials: got %v, want [1 9 1 19]", times)
	}
}

func TestHeartbeatsStayForAnHour(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 1<<20)
	o.Work(10)
	o.WriteAndRotate(options)
	for _, x := range []struct {
		after time.Duration
		packs int
	}{{time.Hour - time.Millisecond, 0}, {time.Hour, 1}} {
		err := (&audit.Packer{Options: options}).Pack(o.NowMs+x.after.Milliseconds(), t.Context().Err)
		if err != nil || len(audittest.PackedFiles(t, options.Dir)) != x.packs {
			t.Errorf("after %v: %v, %v", x.after, audittest.FileNames(t, options.Dir), err)
		}
	}
}

// The writer does not wait for anybody else to pack.
func TestABurstOfHeartbeatsPushesNothingOut(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 64<<10)
	options.MaxTotalBytes = 512 << 10
	audittest.WriteView(t, options, o.Work(3000))
	if _, _, times := o.WantAllDecisions(options.Dir); times != 3000 {
		t.Errorf("%d refusals", times)
	}
	audittest.WantIntact(t, options.Dir)
}

// Until the rules are adopted, an earlier release must be able to take over the directory.
func TestNothingIsPackedUnderEarlierRules(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Revision3), audittest.PackOptions(t, 64<<10)
	o.Work(200)
	o.PackAll(options)
	for _, name := range audittest.FileNames(t, options.Dir) {
		text, _ := os.ReadFile(filepath.Join(options.Dir, name))
		if !strings.HasSuffix(name, ".jsonl") || !bytes.HasPrefix(text, []byte(`{"licet_audit":1,`)) {
			t.Fatalf("%s begins with %.40s, want a plain file of version 1", name, text)
		}
	}
	o.MustApply(&fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.Revision4}}})
	o.Work(130)
	o.PackAll(options)
	// Of the later renewals, only one at the end of a file can stay.
	if renewals, _, _ := o.WantAllDecisions(
		options.Dir,
	); renewals < 200 || renewals > 203 ||
		len(audittest.PackedFiles(t, options.Dir)) < 4 {
		t.Errorf("%d renewals in %v", renewals, audittest.FileNames(t, options.Dir))
	}
	audittest.WantIntact(t, options.Dir)
}

func TestAQuietClusterClosesAFileEachDay(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 1<<20)
	for range 6 {
		audittest.WriteView(t, options, o.State.View())
		o.Request(12*time.Hour, audittest.ExpireCommand())
	}
	if list := audittest.FileNames(t, options.Dir); len(list) != 4 {
		t.Errorf("got the files %v, want four", list)
	}
}

func TestNodesFoldDifferently(t *testing.T) {
	o, small, large, plain := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(
		t,
		16<<10,
	), audittest.PackOptions(t, 1<<20), audittest.PackOptions(
		t,
		1<<20,
	)
	o.Work(300)
	o.PackAll(small)
	o.PackAll(large)
	o.WriteAndRotate(plain)
	audittest.WantIntact(t, small.Dir, large.Dir, plain.Dir)
	last := uint64(len(o.Entries))
	audittest.WantIntact(t, audittest.SaveTemp(t, audittest.ExportRange(t, large.Dir, 0, last, true)), small.Dir)
	audittest.WantIntact(t, audittest.SaveTemp(t, audittest.ExportRange(t, large.Dir, 50, last, false)),
		audittest.SaveTemp(t, audittest.ExportRange(t, plain.Dir, 0, 50, true)))
}

func TestADecisionCannotPassForAHeartbeat(t *testing.T) {
	o, honest := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 1<<20)
	o.Work(100)
	hidden := o.Entries[slices.IndexFunc(o.Entries, func(w *trail.Write) bool {
		return w.KindName() == "check_in"
	})].Seq
	o.PackAll(honest)
	seals, err := os.ReadFile(filepath.Join(honest.Dir, "checkpoints"))
	if err != nil {
		t.Fatal(err)
	}
	for name, x := range map[string]struct {
		seal    auditdir.SignPackFunc
		anchors *verify.TrustAnchors
		others  []string
	}{
		"the seal does not fit": {},
		"a stranger sealed it": {
			seal:    audittest.SealWith(audittest.StrangerKey),
			anchors: audittest.ClusterAnchors(),
		},
		"another node has the row": {
			seal:   audittest.SealWith(audittest.StrangerKey),
			others: []string{honest.Dir},
		},
		"the first seal was kept elsewhere": {
			seal:    audittest.SealWith(audittest.ClusterKey),
			anchors: audittest.ClusterAnchors(auditdir.SplitCheckpoints(string(seals))...),
		},
	} {
		dir := t.TempDir()
		err := errors.Join(os.CopyFS(dir, os.DirFS(honest.Dir)), os.Remove(filepath.Join(dir, "checkpoints")))
		if err := errors.Join(err, audit.FoldAway(audittest.PackedFiles(t, dir)[0], hidden, x.seal)); err != nil {
			t.Fatal(err)
		}
		if x.seal != nil && audittest.MustVerify(t, nil, dir).Damaged() {
			t.Errorf("%s: the forgery is too poor to show anything", name)
		}
		if !audittest.MustVerify(t, x.anchors, append(x.others, dir)...).Damaged() {
			t.Errorf("%s: the forgery passes", name)
		}
	}
}

func TestDamageToAPackedFile(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 1<<20)
	o.Work(100)
	o.PackAll(options)
	path := audittest.PackedFiles(t, options.Dir)[0]
	sound, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	damaged := [][]byte{nil, sound[:5], sound[:len(sound)-1], sound[1:]}
	for at := 0; at < len(sound); at += 13 {
		damaged = append(damaged, slices.Clone(sound))
		damaged[len(damaged)-1][at] ^= 0xff
	}
	for i, text := range damaged {
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		if rows, err := auditdir.ReadEntries(options.Dir, 0, 1000); err != nil || len(rows) == 0 ||
			!audittest.MustVerify(t, nil, options.Dir).Damaged() {
			t.Fatalf("damage %d passes, or keeps the other files from being read: %v", i, err)
		}
	}
}

// A seal must not vouch for a file that was altered before it was packed.
func TestAnAlteredFileIsNotPacked(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 32<<10)
	o.Work(100)
	o.WriteAndRotate(options)
	altered := filepath.Join(options.Dir, audittest.FileNames(t, options.Dir)[1])
	audittest.EditLines(t, altered, func(l []string) []string { return slices.Delete(l, 5, 6) })
	packer, later := &audit.Packer{Options: options}, o.NowMs+time.Hour.Milliseconds()
	if err := packer.Pack(later, t.Context().Err); err == nil || !strings.Contains(err.Error(), altered) {
		t.Fatal(err)
	}
	if err := packer.Pack(later, t.Context().Err); err != nil ||
		len(audittest.PackedFiles(t, options.Dir)) != len(audittest.FileNames(t, options.Dir))-3 {
		t.Errorf("packing again: got %v, %v; want all but three files packed", audittest.FileNames(t, options.Dir), err)
	}
	if r := audittest.MustVerify(t, audittest.ClusterAnchors(), options.Dir).Reports[0]; len(r.Faults) != 1 {
		t.Errorf("got the faults %+v, want one", r.Faults)
	}
}

func TestPackingAfterACrash(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 1<<20)
	o.Work(100)
	o.WriteAndRotate(options)
	first := filepath.Join(options.Dir, audittest.FileNames(t, options.Dir)[0])
	text, err := os.ReadFile(first)
	o.PackAll(options)
	// The plain file is still there, and the next one was never begun.
	newest := filepath.Join(options.Dir, fmt.Sprintf("%020d.jsonl", len(o.Entries)))
	if err := errors.Join(err, os.WriteFile(first, text, 0o600), os.Remove(newest)); err != nil {
		t.Fatal(err)
	}
	audittest.WantIntact(t, options.Dir)
	audittest.WriteView(t, options, o.Work(3))
	if _, err := os.Stat(first); err == nil {
		t.Error("the plain file stays beside the packed one")
	}
	o.WantAllDecisions(options.Dir)
	audittest.WantIntact(t, options.Dir)
}

func TestAGapIsPacked(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 1<<20)
	audittest.WriteView(t, options, o.Work(20))
	o.Work(20)
	for o.State.View().WriteCount() > 1 {
		o.Request(61*time.Minute, audittest.ExpireCommand())
	}
	gap := audittest.WriteView(t, options, o.State.View())
	o.PackAll(options)
	sum := audittest.MustVerify(t, audittest.ClusterAnchors(), options.Dir)
	if sum.Damaged() || len(sum.Gaps) != 1 || sum.Gaps[0].From != gap.From || sum.Gaps[0].To != gap.To {
		t.Errorf("want only the gap %v and no damage, got %+v, %+v", gap, sum, sum.Reports[0])
	}
}

// R3, R4: erasing and cutting leave the seals whole.
func TestErasePackedFiles(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 64<<10)
	o.Work(130)
	from := o.NowMs
	o.Work(400)
	o.PackAll(options)
	for range 2 {
		if _, err := audit.Erase(options.Dir, audit.Erasure{
			DeleteBeforeMs: from,
			NameEraser:     trail.EraserOf([]string{"script"}, nil),
			SigningKey:     audittest.ClusterKey,
			TrustedKeys:    audittest.ClusterAnchors().Keys,
			Yield:          t.Context().Err,
			SignDeletion: func(w *trail.Write) (string, error) {
				return (&signed.Checkpoint{
					Cluster: "c", Node: "lyon", Issued: time.Unix(1e9, 0).UTC(), Index: w.Index, Row: w.Seq,
					Chain: fmt.Sprintf("%x", w.Chain), Cut: true,
				}).Sign(audittest.ClusterKey)
			},
		}); err != nil {
			t.Fatal(err)
		}
	}
	if r := audittest.WantIntact(t, options.Dir); r.ErasedEntries == 0 || r.LastExpiredSeq == 0 ||
		r.FirstSeq != r.LastExpiredSeq+1 {
		t.Errorf("after erasing: got %+v; want erased entries, and a start right after the cut", r)
	}
	var times uint64
	rows, _ := auditdir.ReadEntries(options.Dir, 0, len(o.Entries))
	for _, w := range rows {
		if w.WallMs < from || bytes.Contains(w.Body(), []byte("script")) {
			t.Fatalf("row %d is too old, or has the name", w.Seq)
		}
		if o.Denials[w.Seq] {
			times += w.Occurrences()
		}
	}
	if times < 400 {
		t.Errorf("%d refusals are left", times)
	}
}

// The writer packs a file while a name is being taken out of it.
func TestEraseWhileTheWriterPacks(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 64<<10)
	options.MaxTotalBytes = 256 << 10
	o.Work(40)
	o.WriteAndRotate(options)
	first := filepath.Join(options.Dir, audittest.FileNames(t, options.Dir)[0])
	if _, err := audit.Erase(options.Dir, audit.Erasure{
		NameEraser:  trail.EraserOf([]string{"person-1"}, nil),
		SigningKey:  audittest.ClusterKey,
		TrustedKeys: audittest.ClusterAnchors().Keys,
		Yield: func() error {
			if _, err := os.Stat(first); err == nil {
				audittest.WriteView(t, options, o.Work(100))
			}
			return nil
		},
	}); err != nil {
		t.Fatal(err)
	}
	if r := audittest.WantIntact(t, options.Dir); r.FirstSeq != 1 || r.ErasedEntries != 1 ||
		len(audittest.PackedFiles(t, options.Dir)) == 0 {
		t.Errorf("after erasing: got %+v; want first entry 1, one erased entry, and packed files", r)
	}
}

func TestSavesAreThinned(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 1<<20)
	days := map[int64]uint64{}
	for range 9 {
		o.Request(5*time.Hour, audittest.ExpireCommand())
		audittest.WriteView(t, options, o.State.View())
		x, err := audit.SaveSeatSnapshot(options.Dir, o.State.View(), t.Context().Err)
		if err != nil {
			t.Fatal(err)
		}
		if day := x.WallMs / 86_400_000; days[day] == 0 {
			days[day] = x.Seq
		}
	}
	o.PackAll(options)
	var left []uint64
	for _, x := range audit.ListSeatSnapshots(options.Dir) {
		left = append(left, x.Seq)
	}
	if want := slices.Sorted(maps.Values(days)); !slices.Equal(left, want) {
		t.Errorf("the saves of the rows %v are left, not those of %v", left, want)
	}
}
