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
)

func TestHeartbeatsAreFolded(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 8<<20)
	signedRow := o.Work(100)
	AddCheckpoint(t, options.Dir, SignCheckpoint(t, signedRow, "lyon", ClusterKey))
	o.Work(1750)
	bulk, _ := o.MustApply(&fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: []*fsmpb.Body{o.RenewCommand(0), o.RenewCommand(1)}}}})
	ask := o.CheckoutCommand("patient")
	ask.GetCheckout().Queue = true
	_, queued := o.MustApply(ask)
	ticket, _ := o.MustApply(&fsmpb.Body{
		Kind: &fsmpb.Body_KeepTicket{
			KeepTicket: &fsmpb.KeepTicket{Ticket: queued.GetTicket().Ticket.Id, Holder: ask.GetCheckout().Holder},
		},
	})
	o.Renewals[bulk], o.Renewals[ticket] = true, true
	o.Request(0, &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: 1, Holder: o.holders[1]}}}) // refused, so it stays
	o.PackAll(options)
	// The checkpoint's renewal stays, and the first and last refusal of three quarters of an hour.
	if renewals, refusals, times := o.WantAllDecisions(options.Dir); renewals != 1 || refusals != 6 || times != 1850 {
		t.Errorf("%d renewals, and %d refusals that stand for %d", renewals, refusals, times)
	}
	if r := WantIntact(t, options.Dir); r.Rows+r.Folded != uint64(len(o.Entries)) || r.Signed.Checkpoints != 2 {
		t.Errorf("verification: got %+v, %+v; want %d kept or folded entries and 2 checkpoints",
			r, r.Signed, len(o.Entries))
	}
	// A reader who stopped at a folded row goes on with the next one that stayed.
	for after := uint64(0); after < uint64(len(o.Entries)); after += 7 {
		if rows, err := audit.ReadEntries(options.Dir, after, 1); err != nil || len(rows) != 1 || rows[0].FirstSeq() != after+1 {
			t.Fatalf("after row %d: %v, %v", after, rows, err)
		}
	}
}

// Reports ask whether somebody got a seat soon after the last refusal.
func TestAGrantEndsASeriesOfRefusals(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 1<<20)
	o.Work(10)
	o.Leave()
	o.CheckOut("script")
	o.Work(20)
	o.PackAll(options)
	rows, _ := audit.ReadEntries(options.Dir, 0, 100)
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
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 1<<20)
	o.Work(10)
	o.WriteAndRotate(options)
	for _, x := range []struct {
		after time.Duration
		packs int
	}{{time.Hour - time.Millisecond, 0}, {time.Hour, 1}} {
		err := (&audit.Packer{Options: options}).Pack(o.NowMs+x.after.Milliseconds(), t.Context().Err)
		if err != nil || len(PackedFiles(t, options.Dir)) != x.packs {
			t.Errorf("after %v: %v, %v", x.after, FileNames(t, options.Dir), err)
		}
	}
}

// The writer does not wait for anybody else to pack.
func TestABurstOfHeartbeatsPushesNothingOut(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 64<<10)
	options.TotalBytes = 512 << 10
	WriteView(t, options, o.Work(3000))
	if _, _, times := o.WantAllDecisions(options.Dir); times != 3000 {
		t.Errorf("%d refusals", times)
	}
	WantIntact(t, options.Dir)
}

// Until the rules are adopted, an earlier release must be able to take over the directory.
func TestNothingIsPackedUnderEarlierRules(t *testing.T) {
	o, options := NewOffice(t, rules.OfPrivacy), PackOptions(t, 64<<10)
	o.Work(200)
	o.PackAll(options)
	for _, name := range FileNames(t, options.Dir) {
		text, _ := os.ReadFile(filepath.Join(options.Dir, name))
		if !strings.HasSuffix(name, ".jsonl") || !bytes.HasPrefix(text, []byte(`{"licet_audit":1,`)) {
			t.Fatalf("%s begins with %.40s, want a plain file of version 1", name, text)
		}
	}
	o.MustApply(&fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.OfYears}}})
	o.Work(130)
	o.PackAll(options)
	// Of the later renewals, only one at the end of a file can stay.
	if renewals, _, _ := o.WantAllDecisions(options.Dir); renewals < 200 || renewals > 203 || len(PackedFiles(t, options.Dir)) < 4 {
		t.Errorf("%d renewals in %v", renewals, FileNames(t, options.Dir))
	}
	WantIntact(t, options.Dir)
}

func TestAQuietClusterClosesAFileEachDay(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 1<<20)
	for range 6 {
		WriteView(t, options, o.State.View())
		o.Request(12*time.Hour, ExpireCommand())
	}
	if list := FileNames(t, options.Dir); len(list) != 4 {
		t.Errorf("got the files %v, want four", list)
	}
}

func TestNodesFoldDifferently(t *testing.T) {
	o, small, large, plain := NewOffice(t, rules.Newest), PackOptions(t, 16<<10), PackOptions(t, 1<<20), PackOptions(t, 1<<20)
	o.Work(300)
	o.PackAll(small)
	o.PackAll(large)
	o.WriteAndRotate(plain)
	WantIntact(t, small.Dir, large.Dir, plain.Dir)
	last := uint64(len(o.Entries))
	WantIntact(t, SaveTemp(t, ExportRange(t, large.Dir, 0, last, true)), small.Dir)
	WantIntact(t, SaveTemp(t, ExportRange(t, large.Dir, 50, last, false)), SaveTemp(t, ExportRange(t, plain.Dir, 0, 50, true)))
}

func TestADecisionCannotPassForAHeartbeat(t *testing.T) {
	o, honest := NewOffice(t, rules.Newest), PackOptions(t, 1<<20)
	o.Work(100)
	hidden := o.Entries[slices.IndexFunc(o.Entries, func(w *trail.Write) bool { return w.KindName() == "check_in" })].Seq
	o.PackAll(honest)
	seals, err := os.ReadFile(filepath.Join(honest.Dir, "checkpoints"))
	if err != nil {
		t.Fatal(err)
	}
	for name, x := range map[string]struct {
		seal    audit.SealFunc
		anchors *audit.Anchors
		others  []string
	}{
		"the seal does not fit":             {},
		"a stranger sealed it":              {seal: SealWith(StrangerKey), anchors: ClusterAnchors()},
		"another node has the row":          {seal: SealWith(StrangerKey), others: []string{honest.Dir}},
		"the first seal was kept elsewhere": {seal: SealWith(ClusterKey), anchors: ClusterAnchors(audit.SplitCheckpoints(string(seals))...)},
	} {
		dir := t.TempDir()
		err := errors.Join(os.CopyFS(dir, os.DirFS(honest.Dir)), os.Remove(filepath.Join(dir, "checkpoints")))
		if err := errors.Join(err, audit.FoldAway(PackedFiles(t, dir)[0], hidden, x.seal)); err != nil {
			t.Fatal(err)
		}
		if x.seal != nil && MustVerify(t, nil, dir).Damaged() {
			t.Errorf("%s: the forgery is too poor to show anything", name)
		}
		if !MustVerify(t, x.anchors, append(x.others, dir)...).Damaged() {
			t.Errorf("%s: the forgery passes", name)
		}
	}
}

func TestDamageToAPackedFile(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 1<<20)
	o.Work(100)
	o.PackAll(options)
	path := PackedFiles(t, options.Dir)[0]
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
		if rows, err := audit.ReadEntries(options.Dir, 0, 1000); err != nil || len(rows) == 0 || !MustVerify(t, nil, options.Dir).Damaged() {
			t.Fatalf("damage %d passes, or keeps the other files from being read: %v", i, err)
		}
	}
}

// A seal must not vouch for a file that was altered before it was packed.
func TestAnAlteredFileIsNotPacked(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 32<<10)
	o.Work(100)
	o.WriteAndRotate(options)
	altered := filepath.Join(options.Dir, FileNames(t, options.Dir)[1])
	EditLines(t, altered, func(l []string) []string { return slices.Delete(l, 5, 6) })
	packer, later := &audit.Packer{Options: options}, o.NowMs+time.Hour.Milliseconds()
	if err := packer.Pack(later, t.Context().Err); err == nil || !strings.Contains(err.Error(), altered) {
		t.Fatal(err)
	}
	if err := packer.Pack(later, t.Context().Err); err != nil || len(PackedFiles(t, options.Dir)) != len(FileNames(t, options.Dir))-3 {
		t.Errorf("packing again: got %v, %v; want all but three files packed", FileNames(t, options.Dir), err)
	}
	if r := MustVerify(t, ClusterAnchors(), options.Dir).Reports[0]; len(r.Damage) != 1 {
		t.Errorf("got the faults %+v, want one", r.Damage)
	}
}

func TestPackingAfterACrash(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 1<<20)
	o.Work(100)
	o.WriteAndRotate(options)
	first := filepath.Join(options.Dir, FileNames(t, options.Dir)[0])
	text, err := os.ReadFile(first)
	o.PackAll(options)
	// The plain file is still there, and the next one was never begun.
	newest := filepath.Join(options.Dir, fmt.Sprintf("%020d.jsonl", len(o.Entries)))
	if err := errors.Join(err, os.WriteFile(first, text, 0o600), os.Remove(newest)); err != nil {
		t.Fatal(err)
	}
	WantIntact(t, options.Dir)
	WriteView(t, options, o.Work(3))
	if _, err := os.Stat(first); err == nil {
		t.Error("the plain file stays beside the packed one")
	}
	o.WantAllDecisions(options.Dir)
	WantIntact(t, options.Dir)
}

func TestAGapIsPacked(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 1<<20)
	WriteView(t, options, o.Work(20))
	o.Work(20)
	for o.State.View().WriteCount() > 1 {
		o.Request(61*time.Minute, ExpireCommand())
	}
	gap := WriteView(t, options, o.State.View())
	o.PackAll(options)
	sum := MustVerify(t, ClusterAnchors(), options.Dir)
	if sum.Damaged() || len(sum.Gaps) != 1 || sum.Gaps[0].From != gap.From || sum.Gaps[0].To != gap.To {
		t.Errorf("want only the gap %v and no damage, got %+v, %+v", gap, sum, sum.Reports[0])
	}
}

// R3, R4: erasing and cutting leave the seals whole.
func TestErasePackedFiles(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 64<<10)
	o.Work(130)
	from := o.NowMs
	o.Work(400)
	o.PackAll(options)
	for range 2 {
		if _, err := audit.Erase(options.Dir, audit.Erasure{
			BeforeMs: from, Names: trail.EraserOf([]string{"script"}, nil), Key: ClusterKey, Keys: ClusterAnchors().Keys, Yield: t.Context().Err,
			SignCut: func(w *trail.Write) (string, error) {
				return (&signed.Checkpoint{
					Cluster: "c", Node: "lyon", Issued: time.Unix(1e9, 0).UTC(), Index: w.Index, Row: w.Seq,
					Chain: fmt.Sprintf("%x", w.Chain), Cut: true,
				}).Sign(ClusterKey)
			},
		}); err != nil {
			t.Fatal(err)
		}
	}
	if r := WantIntact(t, options.Dir); r.Erased == 0 || r.Cut == 0 || r.First != r.Cut+1 {
		t.Errorf("after erasing: got %+v; want erased entries, and a start right after the cut", r)
	}
	var times uint64
	rows, _ := audit.ReadEntries(options.Dir, 0, len(o.Entries))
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
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 64<<10)
	options.TotalBytes = 256 << 10
	o.Work(40)
	o.WriteAndRotate(options)
	first := filepath.Join(options.Dir, FileNames(t, options.Dir)[0])
	if _, err := audit.Erase(options.Dir, audit.Erasure{
		Names: trail.EraserOf([]string{"person-1"}, nil), Key: ClusterKey, Keys: ClusterAnchors().Keys,
		Yield: func() error {
			if _, err := os.Stat(first); err == nil {
				WriteView(t, options, o.Work(100))
			}
			return nil
		},
	}); err != nil {
		t.Fatal(err)
	}
	if r := WantIntact(t, options.Dir); r.First != 1 || r.Erased != 1 || len(PackedFiles(t, options.Dir)) == 0 {
		t.Errorf("after erasing: got %+v; want first entry 1, one erased entry, and packed files", r)
	}
}

func TestSearchPassesOverPackedRows(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 1<<20)
	for range 1500 {
		o.Leave()
		o.Arrive()
	}
	o.PackAll(options)
	var index audit.Index
	last := uint64(len(o.Entries))
	if err := index.Update(options.Dir, nil, last, t.Context().Err); err != nil {
		t.Fatal(err)
	}
	for term, want := range map[string]int{"person-700": 2, "PERSON-700": 2, audit.LeaseTerm(700): 2, "design": 3010, "elsewhere": 0} {
		search, read, found := index.Search(term), 0, 0
		for part := search.Part(1); part.Rows != nil; part = search.Part(part.To + 1) {
			if rows, _ := part.Rows(part.From, part.To); !part.Lacks {
				read += len(rows)
				found += len(slices.DeleteFunc(rows, func(w *trail.Write) bool {
					return !bytes.Contains(w.Outcome(), []byte("person-700")) && term != "design"
				}))
			}
		}
		search.Close()
		if found < want || read > want*256 {
			t.Errorf("%s: %d of %d rows found, %d read", term, found, want, read)
		}
	}
}

// A search keeps what it knows of a packed file, and erasing writes that file anew under its name.
func TestSearchAfterErasing(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 64<<10)
	o.Work(400)
	o.PackAll(options)
	var index audit.Index
	if err := index.Update(options.Dir, nil, uint64(len(o.Entries)), t.Context().Err); err != nil {
		t.Fatal(err)
	}
	count := func() (all, named int) {
		search := index.Search()
		defer search.Close()
		for part := search.Part(1); part.Rows != nil; part = search.Part(part.To + 1) {
			rows, _ := part.Rows(part.From, part.To)
			all += len(rows)
			named += len(slices.DeleteFunc(rows, func(w *trail.Write) bool { return !bytes.Contains(w.Body(), []byte("script")) }))
		}
		return all, named
	}
	before, named := count()
	_, err := audit.Erase(options.Dir, audit.Erasure{
		Names: trail.EraserOf([]string{"script"}, nil), Key: ClusterKey, Keys: ClusterAnchors().Keys, Yield: t.Context().Err,
	})
	if err != nil {
		t.Fatal(err)
	}
	if after, left := count(); named == 0 || left > 0 || after != before {
		t.Errorf("%d of %d rows had the name, and now %d of %d have it", named, before, left, after)
	}
}

func TestSavesAreThinned(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 1<<20)
	days := map[int64]uint64{}
	for range 9 {
		o.Request(5*time.Hour, ExpireCommand())
		WriteView(t, options, o.State.View())
		x, err := audit.SaveSeats(options.Dir, o.State.View(), t.Context().Err)
		if err != nil {
			t.Fatal(err)
		}
		if day := x.WallMs / 86_400_000; days[day] == 0 {
			days[day] = x.Row
		}
	}
	o.PackAll(options)
	var left []uint64
	for _, x := range audit.ListSeatSnapshots(options.Dir) {
		left = append(left, x.Row)
	}
	if want := slices.Sorted(maps.Values(days)); !slices.Equal(left, want) {
		t.Errorf("the saves of the rows %v are left, not those of %v", left, want)
	}
}

// The forecast is compared with what is left once the room has run out.
func TestReach(t *testing.T) {
	o, options := NewOffice(t, rules.Newest), PackOptions(t, 64<<10)
	options.TotalBytes = 256 << 10
	var index audit.Index
	var forecast audit.Retention
	packer, lease := &audit.Packer{Options: options}, o.Leases
	w := OpenWriter(t, options)
	defer func() { _ = w.Close() }()
	for day := range 40 {
		for range 24 {
			for i := range lease {
				o.Request(time.Hour/OfficeSeats/2, o.RenewCommand(i))
			}
			o.Leave()
			o.Arrive()
			for i := range lease {
				o.Request(time.Hour/OfficeSeats/2, o.RenewCommand(i))
			}
			if _, err := w.Append(o.State.View()); err != nil {
				t.Fatal(err)
			}
		}
		err := errors.Join(packer.Pack(o.NowMs, t.Context().Err), index.Update(options.Dir, nil, uint64(len(o.Entries)), t.Context().Err))
		reach, again := index.Reach(options, o.NowMs)
		if err := errors.Join(err, again); err != nil {
			t.Fatal(err)
		}
		if day == 3 {
			forecast = reach
		}
		forecast.Since = reach.Since
	}
	if left := time.UnixMilli(o.NowMs).Sub(forecast.Since); left > 35*24*time.Hour || (left-forecast.Expected).Abs() > left/4 {
		t.Errorf("%v were expected, and %v are left", forecast.Expected, left)
	}
}

func TestSyslogGetsNoHeartbeats(t *testing.T) {
	for rules, want := range map[uint32][2]int{rules.OfPrivacy: {300, 300}, rules.Newest: {0, 1}} {
		o, options, r := NewOffice(t, rules), PackOptions(t, 64<<10), startReceiver(t, "127.0.0.1:0", true)
		WriteView(t, options, o.Work(150))
		c := startCopying(t, options.Dir, "syslog", syslogTo(r.Addr()))
		waitUntil(t, "no rows wait", func() bool { return c.Copied().Sent == uint64(len(o.Entries)) })
		o.Work(150)
		o.WriteAndRotate(options)
		waitUntil(t, "the last row has come", r.has(t, uint64(len(o.Entries))))
		lines, _ := r.rows(t)
		path := SaveTemp(t, lines)
		if renewals, refusals, _ := o.WantAllDecisions(path); [2]int{renewals, refusals} != want || c.reports() != "" {
			t.Errorf("rules %d: %d renewals and %d refusals; %s", rules, renewals, refusals, c.reports())
		}
		WantIntact(t, path, options.Dir)
		// A message that is lost on the way still shows.
		EditLines(t, path, func(l []string) []string { return slices.Delete(l, 15, 16) })
		if !MustVerify(t, nil, path).Damaged() {
			t.Errorf("rules %d: a lost message goes unnoticed", rules)
		}
	}
}
