package export_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/audittest"
	"github.com/licet/licet/internal/audit/export"
)

// recordingTarget is a target that takes all rows, and keeps their numbers.
type recordingTarget struct{ rows []uint64 }

func (x *recordingTarget) Open(context.Context) (uint64, error) { return 0, nil }

func (x *recordingTarget) Write(rows []export.Outgoing, _ time.Duration) error {
	for _, row := range rows {
		x.rows = append(x.rows, row.Seq)
	}
	return nil
}

func (x *recordingTarget) Durable() (uint64, error) {
	if len(x.rows) == 0 {
		return 0, nil
	}
	return x.rows[len(x.rows)-1], nil
}

func (x *recordingTarget) Close(time.Duration) {}

// FuzzCursor: whatever the file holds that says how far a copy is, the copy goes on behind that row, or begins anew and
// says so; and the next one goes on behind what was copied.
func FuzzCursor(f *testing.F) {
	dir := f.TempDir()
	if err := os.WriteFile(filepath.Join(dir, auditdir.FileName(1)), audittest.SampleFile(f), 0o600); err != nil {
		f.Fatal(err)
	}
	for _, seed := range []string{
		"", "{}", `{"row":6}` + "\n", `{"row":8}`, `{"row":18446744073709551615}`, `{"row":-1}`, `{"row":"6"}`,
		`{"row":6`, `{"row":6}{`, `{"row":6,"row":"6"}`, "null", "6", "\x00",
	} {
		f.Add([]byte(seed))
	}
	ended, end := context.WithCancel(context.Background())
	end()
	f.Fuzz(func(t *testing.T, text []byte) {
		target, faults := new(recordingTarget), 0
		c := &export.Copier{
			Dir: dir, Name: "fuzz", Target: target,
			OnFailure: func(error) { faults++ }, OnRecovery: func() {}, OnLoss: func(uint64, uint64) {},
		}
		if err := os.WriteFile(c.PositionPath(), text, 0o600); err != nil {
			t.Fatal(err)
		}
		last, err := c.LoadPosition()
		c.Run(ended) // it copies what there is
		if err != nil && last != 0 || (err != nil) != (faults > 0) {
			t.Errorf("row %d, %v, told %d times", last, err, faults)
		}
		want := max(last+1, 5)
		for _, row := range target.rows {
			if row != want {
				t.Errorf("row %d instead of %d", row, want)
			}
			want++
		}
		if want != 9 && last < 8 {
			t.Errorf("%d rows were copied after row %d", len(target.rows), last)
		}
		if next, err := c.LoadPosition(); len(target.rows) > 0 && (err != nil || next != 8) {
			t.Errorf("the next copy begins after row %d: %v", next, err)
		}
	})
}
