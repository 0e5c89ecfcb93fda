package auditdir_test

import (
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/audittest"
)

// Long files are searched by halves.
func TestRowsOfALongFile(t *testing.T) {
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	o.MaxFileBytes = 1 << 30
	v := h.AddDenials(1999)
	audittest.WriteView(t, o, v)
	if list := audittest.FileNames(t, o.Dir); len(list) != 1 {
		t.Fatalf("files %v", list)
	}
	for after := uint64(0); after < 2000; after += 37 {
		rows, err := auditdir.ReadEntries(o.Dir, after, 1)
		if err != nil || len(rows) != 1 || rows[0].Seq != after+1 {
			t.Fatalf("after %d: %v %v", after, rows, err)
		}
	}
}

// Follow gives each row once, whether the view has it, has forgotten it, or doesn't have it yet.
func TestFollowJoinsViewAndFiles(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Revision4), audittest.PackOptions(t, 1<<20)
	early := o.Work(300)
	audittest.WriteView(t, options, early)
	for o.State.View().WriteCount() > 1 {
		o.Apply(2*time.Hour, audittest.ExpireCommand())
		audittest.WriteView(t, options, o.State.View())
	}
	late := o.AddDenials(10)
	audittest.WriteView(t, options, late)
	last, _, _ := late.Chain()
	if late.OldestWrite() < 500 {
		t.Fatalf("the view still has row %d", late.OldestWrite())
	}
	follow := func(dir string, v *fsm.View, after, until uint64) {
		t.Helper()
		var got, want []uint64
		err := auditdir.WalkWithView(dir, v, after, func(w *trail.Write) bool {
			got = append(got, w.Seq)
			return w.Seq < until
		})
		for seq := after + 1; seq <= until; seq++ {
			want = append(want, seq)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("rows %d to %d came as %d others: %v", after+1, until, len(got), err)
		}
	}
	for _, v := range []*fsm.View{nil, early, late} {
		for _, after := range []uint64{0, late.OldestWrite() - 2, late.OldestWrite() - 1, last - 1} {
			follow(options.Dir, v, after, last)
		}
		follow(options.Dir, v, 3, 7)
	}
	follow(t.TempDir(), late, late.OldestWrite()-1, last)
}
