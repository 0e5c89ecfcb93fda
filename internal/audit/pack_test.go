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
	o, options := newOffice(t, rules.Newest), packing(t, 8<<20)
	signedRow := o.work(100)
	keep(t, options.Dir, checkpoint(t, signedRow, "lyon", clusterKey))
	o.work(1750)
	bulk, _ := o.must(&fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: []*fsmpb.Body{o.renewal(0), o.renewal(1)}}}})
	ask := o.checkout("patient")
	ask.GetCheckout().Queue = true
	_, queued := o.must(ask)
	ticket, _ := o.must(&fsmpb.Body{
		Kind: &fsmpb.Body_KeepTicket{
			KeepTicket: &fsmpb.KeepTicket{Ticket: queued.GetTicket().Ticket.Id, Holder: ask.GetCheckout().Holder},
		},
	})
	o.renewals[bulk], o.renewals[ticket] = true, true
	o.ask(0, &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: 1, Holder: o.holders[1]}}}) // refused, so it stays
	o.packAll(options)
	// The checkpoint's renewal stays, and the first and last refusal of three quarters of an hour.
	if renewals, refusals, times := o.holdsAllDecisions(options.Dir); renewals != 1 || refusals != 6 || times != 1850 {
		t.Errorf("%d renewals, and %d refusals that stand for %d", renewals, refusals, times)
	}
	if r := whole(t, options.Dir); r.Rows+r.Folded != uint64(len(o.rows)) || r.Signed.Checkpoints != 2 {
		t.Errorf("verification: got %+v, %+v; want %d kept or folded entries and 2 checkpoints",
			r, r.Signed, len(o.rows))
	}
	// A reader who stopped at a folded row goes on with the next one that stayed.
	for after := uint64(0); after < uint64(len(o.rows)); after += 7 {
		if rows, err := audit.Rows(options.Dir, after, 1); err != nil || len(rows) != 1 || rows[0].FirstSeq() != after+1 {
			t.Fatalf("after row %d: %v, %v", after, rows, err)
		}
	}
}

// Reports ask whether somebody got a seat soon after the last refusal.
func TestAGrantEndsASeriesOfRefusals(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 1<<20)
	o.work(10)
	o.leave()
	o.take("script")
	o.work(20)
	o.packAll(options)
	rows, _ := audit.Rows(options.Dir, 0, 100)
	var times []uint64
	for _, w := range rows {
		if o.refusals[w.Seq] {
			times = append(times, w.Occurrences())
		}
	}
	if !slices.Equal(times, []uint64{1, 9, 1, 19}) {
		t.Errorf("occurrences of the kept denials: got %v, want [1 9 1 19]", times)
	}
}

func TestHeartbeatsStayForAnHour(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 1<<20)
	o.work(10)
	o.closeAll(options)
	for _, x := range []struct {
		after time.Duration
		packs int
	}{{time.Hour - time.Millisecond, 0}, {time.Hour, 1}} {
		err := (&audit.Packer{Options: options}).Pack(o.now+x.after.Milliseconds(), t.Context().Err)
		if err != nil || len(packs(t, options.Dir)) != x.packs {
			t.Errorf("after %v: %v, %v", x.after, names(t, options.Dir), err)
		}
	}
}

// The writer does not wait for anybody else to pack.
func TestABurstOfHeartbeatsPushesNothingOut(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 64<<10)
	options.TotalBytes = 512 << 10
	write(t, options, o.work(3000))
	if _, _, times := o.holdsAllDecisions(options.Dir); times != 3000 {
		t.Errorf("%d refusals", times)
	}
	whole(t, options.Dir)
}

// Until the rules are adopted, an earlier release must be able to take over the directory.
func TestNothingIsPackedUnderEarlierRules(t *testing.T) {
	o, options := newOffice(t, rules.OfPrivacy), packing(t, 64<<10)
	o.work(200)
	o.packAll(options)
	for _, name := range names(t, options.Dir) {
		text, _ := os.ReadFile(filepath.Join(options.Dir, name))
		if !strings.HasSuffix(name, ".jsonl") || !bytes.HasPrefix(text, []byte(`{"licet_audit":1,`)) {
			t.Fatalf("%s begins with %.40s, want a plain file of version 1", name, text)
		}
	}
	o.must(&fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.OfYears}}})
	o.work(130)
	o.packAll(options)
	// Of the later renewals, only one at the end of a file can stay.
	if renewals, _, _ := o.holdsAllDecisions(options.Dir); renewals < 200 || renewals > 203 || len(packs(t, options.Dir)) < 4 {
		t.Errorf("%d renewals in %v", renewals, names(t, options.Dir))
	}
	whole(t, options.Dir)
}

func TestAQuietClusterClosesAFileEachDay(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 1<<20)
	for range 6 {
		write(t, options, o.state.View())
		o.ask(12*time.Hour, expire())
	}
	if list := names(t, options.Dir); len(list) != 4 {
		t.Errorf("got the files %v, want four", list)
	}
}

func TestNodesFoldDifferently(t *testing.T) {
	o, small, large, plain := newOffice(t, rules.Newest), packing(t, 16<<10), packing(t, 1<<20), packing(t, 1<<20)
	o.work(300)
	o.packAll(small)
	o.packAll(large)
	o.closeAll(plain)
	whole(t, small.Dir, large.Dir, plain.Dir)
	last := uint64(len(o.rows))
	whole(t, save(t, copied(t, large.Dir, 0, last, true)), small.Dir)
	whole(t, save(t, copied(t, large.Dir, 50, last, false)), save(t, copied(t, plain.Dir, 0, 50, true)))
}

func TestADecisionCannotPassForAHeartbeat(t *testing.T) {
	o, honest := newOffice(t, rules.Newest), packing(t, 1<<20)
	o.work(100)
	hidden := o.rows[slices.IndexFunc(o.rows, func(w *trail.Write) bool { return w.KindName() == "check_in" })].Seq
	o.packAll(honest)
	seals, err := os.ReadFile(filepath.Join(honest.Dir, "checkpoints"))
	if err != nil {
		t.Fatal(err)
	}
	for name, x := range map[string]struct {
		seal    audit.Seal
		anchors *audit.Anchors
		others  []string
	}{
		"the seal does not fit":             {},
		"a stranger sealed it":              {seal: sealBy(strangerKey), anchors: anchors()},
		"another node has the row":          {seal: sealBy(strangerKey), others: []string{honest.Dir}},
		"the first seal was kept elsewhere": {seal: sealBy(clusterKey), anchors: anchors(audit.SplitCheckpoints(string(seals))...)},
	} {
		dir := t.TempDir()
		err := errors.Join(os.CopyFS(dir, os.DirFS(honest.Dir)), os.Remove(filepath.Join(dir, "checkpoints")))
		if err := errors.Join(err, audit.FoldAway(packs(t, dir)[0], hidden, x.seal)); err != nil {
			t.Fatal(err)
		}
		if x.seal != nil && verified(t, nil, dir).Damaged() {
			t.Errorf("%s: the forgery is too poor to show anything", name)
		}
		if !verified(t, x.anchors, append(x.others, dir)...).Damaged() {
			t.Errorf("%s: the forgery passes", name)
		}
	}
}

func TestDamageToAPackedFile(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 1<<20)
	o.work(100)
	o.packAll(options)
	path := packs(t, options.Dir)[0]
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
		if rows, err := audit.Rows(options.Dir, 0, 1000); err != nil || len(rows) == 0 || !verified(t, nil, options.Dir).Damaged() {
			t.Fatalf("damage %d passes, or keeps the other files from being read: %v", i, err)
		}
	}
}

// A seal must not vouch for a file that was altered before it was packed.
func TestAnAlteredFileIsNotPacked(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 32<<10)
	o.work(100)
	o.closeAll(options)
	altered := filepath.Join(options.Dir, names(t, options.Dir)[1])
	edit(t, altered, func(l []string) []string { return slices.Delete(l, 5, 6) })
	packer, later := &audit.Packer{Options: options}, o.now+time.Hour.Milliseconds()
	if err := packer.Pack(later, t.Context().Err); err == nil || !strings.Contains(err.Error(), altered) {
		t.Fatal(err)
	}
	if err := packer.Pack(later, t.Context().Err); err != nil || len(packs(t, options.Dir)) != len(names(t, options.Dir))-3 {
		t.Errorf("packing again: got %v, %v; want all but three files packed", names(t, options.Dir), err)
	}
	if r := verified(t, anchors(), options.Dir).Reports[0]; len(r.Damage) != 1 {
		t.Errorf("got the faults %+v, want one", r.Damage)
	}
}

func TestPackingAfterACrash(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 1<<20)
	o.work(100)
	o.closeAll(options)
	first := filepath.Join(options.Dir, names(t, options.Dir)[0])
	text, err := os.ReadFile(first)
	o.packAll(options)
	// The plain file is still there, and the next one was never begun.
	newest := filepath.Join(options.Dir, fmt.Sprintf("%020d.jsonl", len(o.rows)))
	if err := errors.Join(err, os.WriteFile(first, text, 0o600), os.Remove(newest)); err != nil {
		t.Fatal(err)
	}
	whole(t, options.Dir)
	write(t, options, o.work(3))
	if _, err := os.Stat(first); err == nil {
		t.Error("the plain file stays beside the packed one")
	}
	o.holdsAllDecisions(options.Dir)
	whole(t, options.Dir)
}

func TestAGapIsPacked(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 1<<20)
	write(t, options, o.work(20))
	o.work(20)
	for o.state.View().WriteCount() > 1 {
		o.ask(61*time.Minute, expire())
	}
	gap := write(t, options, o.state.View())
	o.packAll(options)
	sum := verified(t, anchors(), options.Dir)
	if sum.Damaged() || len(sum.Gaps) != 1 || sum.Gaps[0].From != gap.From || sum.Gaps[0].To != gap.To {
		t.Errorf("want only the gap %v and no damage, got %+v, %+v", gap, sum, sum.Reports[0])
	}
}

// R3, R4: erasing and cutting leave the seals whole.
func TestErasePackedFiles(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 64<<10)
	o.work(130)
	from := o.now
	o.work(400)
	o.packAll(options)
	for range 2 {
		if _, err := audit.Erase(options.Dir, audit.Erasure{
			BeforeMs: from, Names: trail.EraserOf([]string{"script"}, nil), Key: clusterKey, Keys: anchors().Keys, Yield: t.Context().Err,
			SignCut: func(w *trail.Write) (string, error) {
				return (&signed.Checkpoint{
					Cluster: "c", Node: "lyon", Issued: time.Unix(1e9, 0).UTC(), Index: w.Index, Row: w.Seq,
					Chain: fmt.Sprintf("%x", w.Chain), Cut: true,
				}).Sign(clusterKey)
			},
		}); err != nil {
			t.Fatal(err)
		}
	}
	if r := whole(t, options.Dir); r.Erased == 0 || r.Cut == 0 || r.First != r.Cut+1 {
		t.Errorf("after erasing: got %+v; want erased entries, and a start right after the cut", r)
	}
	var times uint64
	rows, _ := audit.Rows(options.Dir, 0, len(o.rows))
	for _, w := range rows {
		if w.WallMs < from || bytes.Contains(w.Body(), []byte("script")) {
			t.Fatalf("row %d is too old, or has the name", w.Seq)
		}
		if o.refusals[w.Seq] {
			times += w.Occurrences()
		}
	}
	if times < 400 {
		t.Errorf("%d refusals are left", times)
	}
}

// The writer packs a file while a name is being taken out of it.
func TestEraseWhileTheWriterPacks(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 64<<10)
	options.TotalBytes = 256 << 10
	o.work(40)
	o.closeAll(options)
	first := filepath.Join(options.Dir, names(t, options.Dir)[0])
	if _, err := audit.Erase(options.Dir, audit.Erasure{
		Names: trail.EraserOf([]string{"person-1"}, nil), Key: clusterKey, Keys: anchors().Keys,
		Yield: func() error {
			if _, err := os.Stat(first); err == nil {
				write(t, options, o.work(100))
			}
			return nil
		},
	}); err != nil {
		t.Fatal(err)
	}
	if r := whole(t, options.Dir); r.First != 1 || r.Erased != 1 || len(packs(t, options.Dir)) == 0 {
		t.Errorf("after erasing: got %+v; want first entry 1, one erased entry, and packed files", r)
	}
}

func TestSearchPassesOverPackedRows(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 1<<20)
	for range 1500 {
		o.leave()
		o.arrive()
	}
	o.packAll(options)
	var index audit.Index
	last := uint64(len(o.rows))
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
	o, options := newOffice(t, rules.Newest), packing(t, 64<<10)
	o.work(400)
	o.packAll(options)
	var index audit.Index
	if err := index.Update(options.Dir, nil, uint64(len(o.rows)), t.Context().Err); err != nil {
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
		Names: trail.EraserOf([]string{"script"}, nil), Key: clusterKey, Keys: anchors().Keys, Yield: t.Context().Err,
	})
	if err != nil {
		t.Fatal(err)
	}
	if after, left := count(); named == 0 || left > 0 || after != before {
		t.Errorf("%d of %d rows had the name, and now %d of %d have it", named, before, left, after)
	}
}

func TestSavesAreThinned(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 1<<20)
	days := map[int64]uint64{}
	for range 9 {
		o.ask(5*time.Hour, expire())
		write(t, options, o.state.View())
		x, err := audit.SaveSeats(options.Dir, o.state.View(), t.Context().Err)
		if err != nil {
			t.Fatal(err)
		}
		if day := x.WallMs / 86_400_000; days[day] == 0 {
			days[day] = x.Row
		}
	}
	o.packAll(options)
	var left []uint64
	for _, x := range audit.Saves(options.Dir) {
		left = append(left, x.Row)
	}
	if want := slices.Sorted(maps.Values(days)); !slices.Equal(left, want) {
		t.Errorf("the saves of the rows %v are left, not those of %v", left, want)
	}
}

// The forecast is compared with what is left once the room has run out.
func TestReach(t *testing.T) {
	o, options := newOffice(t, rules.Newest), packing(t, 64<<10)
	options.TotalBytes = 256 << 10
	var index audit.Index
	var forecast audit.Reach
	packer, lease := &audit.Packer{Options: options}, o.leases
	w := open(t, options)
	defer func() { _ = w.Close() }()
	for day := range 40 {
		for range 24 {
			for i := range lease {
				o.ask(time.Hour/running/2, o.renewal(i))
			}
			o.leave()
			o.arrive()
			for i := range lease {
				o.ask(time.Hour/running/2, o.renewal(i))
			}
			if _, err := w.Append(o.state.View()); err != nil {
				t.Fatal(err)
			}
		}
		err := errors.Join(packer.Pack(o.now, t.Context().Err), index.Update(options.Dir, nil, uint64(len(o.rows)), t.Context().Err))
		reach, again := index.Reach(options, o.now)
		if err := errors.Join(err, again); err != nil {
			t.Fatal(err)
		}
		if day == 3 {
			forecast = reach
		}
		forecast.Since = reach.Since
	}
	if left := time.UnixMilli(o.now).Sub(forecast.Since); left > 35*24*time.Hour || (left-forecast.Expected).Abs() > left/4 {
		t.Errorf("%v were expected, and %v are left", forecast.Expected, left)
	}
}

func TestSyslogGetsNoHeartbeats(t *testing.T) {
	for rules, want := range map[uint32][2]int{rules.OfPrivacy: {300, 300}, rules.Newest: {0, 1}} {
		o, options, r := newOffice(t, rules), packing(t, 64<<10), startReceiver(t, "127.0.0.1:0", true)
		write(t, options, o.work(150))
		c := startCopying(t, options.Dir, "syslog", syslogTo(r.Addr()))
		until(t, "no rows wait", func() bool { return c.Copied().Sent == uint64(len(o.rows)) })
		o.work(150)
		o.closeAll(options)
		until(t, "the last row has come", r.has(t, uint64(len(o.rows))))
		lines, _ := r.rows(t)
		path := save(t, lines)
		if renewals, refusals, _ := o.holdsAllDecisions(path); [2]int{renewals, refusals} != want || c.said() != "" {
			t.Errorf("rules %d: %d renewals and %d refusals; %s", rules, renewals, refusals, c.said())
		}
		whole(t, path, options.Dir)
		// A message that is lost on the way still shows.
		edit(t, path, func(l []string) []string { return slices.Delete(l, 15, 16) })
		if !verified(t, nil, path).Damaged() {
			t.Errorf("rules %d: a lost message goes unnoticed", rules)
		}
	}
}
