package auditindex_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/audit/audittest"
)

func TestSearchesReadLittle(t *testing.T) {
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	o.MaxFileBytes, o.MaxTotalBytes = 1<<20, 1<<30
	var index auditindex.Index
	for range 4 {
		v := h.AddDenials(1300)
		last, _, _ := v.Chain()
		audittest.WriteView(t, o, v)
		if err := index.Update(o.Dir, nil, last, t.Context().Err); err != nil {
			t.Fatal(err)
		}
	}
	rows, _ := auditdir.ReadEntries(o.Dir, 0, 6000)
	unknown := index.Search("unknown-id")
	defer unknown.Close()
	for _, w := range rows {
		if w.Seq%100 <= 1 &&
			(index.Search(w.RequestID(), w.Actor(), w.KindName()).Part(w.Seq).CanSkip ||
				unknown.Part(w.Seq).CanSkip != (w.Seq <= 5*auditindex.BlockEntries)) {
			t.Fatalf("the index is wrong about row %d", w.Seq)
		}
	}
	read := 0
	w, err := auditdir.LastEntryBefore(rows[4321].WallMs, 6000, nil,
		func(after uint64, limit int) ([]*trail.Write, error) {
			read += limit
			return auditdir.ReadEntries(o.Dir, after, limit)
		})
	if err != nil || w.Seq != rows[4320].Seq || read > 13 {
		t.Errorf("%v, %v after %d rows", w, err, read)
	}
}

func TestSearchPassesOverPackedRows(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 1<<20)
	for range 1500 {
		o.Leave()
		o.Arrive()
	}
	o.PackAll(options)
	var index auditindex.Index
	last := uint64(len(o.Entries))
	if err := index.Update(options.Dir, nil, last, t.Context().Err); err != nil {
		t.Fatal(err)
	}
	for term, want := range map[string]int{
		"person-700": 2, "PERSON-700": 2, auditfile.LeaseTerm(700): 2, "design": 3010, "elsewhere": 0,
	} {
		search, read, found := index.Search(term), 0, 0
		for part := search.Part(1); part.ReadEntries != nil; part = search.Part(part.To + 1) {
			if rows, _ := part.ReadEntries(part.From, part.To); !part.CanSkip {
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
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 64<<10)
	o.Work(400)
	o.PackAll(options)
	var index auditindex.Index
	if err := index.Update(options.Dir, nil, uint64(len(o.Entries)), t.Context().Err); err != nil {
		t.Fatal(err)
	}
	count := func() (all, named int) {
		search := index.Search()
		defer search.Close()
		for part := search.Part(1); part.ReadEntries != nil; part = search.Part(part.To + 1) {
			rows, _ := part.ReadEntries(part.From, part.To)
			all += len(rows)
			named += len(
				slices.DeleteFunc(rows,
					func(w *trail.Write) bool { return !bytes.Contains(w.Body(), []byte("script")) }),
			)
		}
		return all, named
	}
	for user, canSkip := range map[string]bool{"script": false, "nobody": true} {
		search := index.Search()
		search.RequireAny([]string{user + "@x.org", user})
		if search.Part(1).CanSkip != canSkip {
			t.Errorf("a search for either spelling of %s: want CanSkip %t", user, canSkip)
		}
		search.Close()
	}
	before, named := count()
	_, err := audit.Erase(options.Dir, audit.Erasure{
		NameEraser:  trail.EraserOf([]string{"script"}, nil),
		SigningKey:  audittest.ClusterKey,
		TrustedKeys: audittest.ClusterAnchors().Keys,
		Yield:       t.Context().Err,
	})
	if err != nil {
		t.Fatal(err)
	}
	if after, left := count(); named == 0 || left > 0 || after != before {
		t.Errorf("%d of %d rows had the name, and now %d of %d have it", named, before, left, after)
	}
}

// The forecast is compared with what is left once the room has run out.
func TestReach(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 64<<10)
	options.MaxTotalBytes = 256 << 10
	var index auditindex.Index
	var forecast auditindex.Retention
	packer, lease := &audit.Packer{Options: options}, o.Leases
	w := audittest.OpenWriter(t, options)
	defer func() { _ = w.Close() }()
	for day := range 40 {
		for range 24 {
			for i := range lease {
				o.Request(time.Hour/audittest.OfficeSeats/2, o.RenewCommand(i))
			}
			o.Leave()
			o.Arrive()
			for i := range lease {
				o.Request(time.Hour/audittest.OfficeSeats/2, o.RenewCommand(i))
			}
			if _, err := w.Append(o.State.View()); err != nil {
				t.Fatal(err)
			}
		}
		err := errors.Join(packer.Pack(o.NowMs, t.Context().Err),
			index.Update(options.Dir, nil, uint64(len(o.Entries)), t.Context().Err))
		reach, again := index.EstimateRetention(options, o.NowMs)
		if err := errors.Join(err, again); err != nil {
			t.Fatal(err)
		}
		if day == 3 {
			forecast = reach
		}
		forecast.OldestEntryTime = reach.OldestEntryTime
	}
	if left := time.UnixMilli(o.NowMs).
		Sub(forecast.OldestEntryTime); left > 35*24*time.Hour ||
		(left-forecast.ExpectedSpan).Abs() > left/4 {
		t.Errorf("%v were expected, and %v are left", forecast.ExpectedSpan, left)
	}
}
