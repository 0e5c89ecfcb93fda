// Package virtual makes a process ready for nodes that run under the virtual time of testing/synctest.
package virtual

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
)

// Prepare writes and reads a report's day record once, in real time. All nodes share one compressor and one
// decompressor, which create their channels on first use, and a channel that is created under virtual time works only
// in that one test. root is the directory of the repository.
func Prepare(root string) error {
	dir, err := os.MkdirTemp("", "licet-virtual-")
	if err != nil {
		return err
	}
	err = os.CopyFS(dir, os.DirFS(filepath.Join(root, "internal", "report", "testdata", "released", "552d427")))
	if err == nil {
		date := time.Date(2026, 3, 3, 0, 0, 0, 0, time.UTC)
		s := report.Source{Path: dir, Last: 24, Now: date.Add(49 * time.Hour), Yield: func(int) error { return nil }}
		kept := report.UpdateDayRecords(s)
		_, err = s.Answer(
			report.Question{Kind: "seat-hours", By: "user", Span: core.Span{From: date, To: date.AddDate(0, 0, 1)}},
		)
		err = errors.Join(kept, err)
	}
	return errors.Join(err, os.RemoveAll(dir))
}
