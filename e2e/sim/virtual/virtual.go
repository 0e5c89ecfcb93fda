// Package virtual makes a process ready for nodes that run under the virtual time of testing/synctest.
// It is not a stable API.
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
	sampleTrail := filepath.Join(root, "internal", "report", "testdata", "released", "552d427")
	err = os.CopyFS(dir, os.DirFS(sampleTrail))
	if err == nil {
		err = writeAndReadDayRecord(dir)
	}
	return errors.Join(err, os.RemoveAll(dir))
}

// writeAndReadDayRecord writes the day records of the sample audit trail in dir, and runs a report that reads one.
func writeAndReadDayRecord(dir string) error {
	// The sample has entries for this day, and ends two days later with entry 24.
	day := time.Date(2026, 3, 3, 0, 0, 0, 0, time.UTC)
	sampleEnd := time.Date(2026, 3, 5, 1, 0, 0, 0, time.UTC)
	const lastEntry = 24

	source := report.Source{Path: dir, LastSeq: lastEntry, Now: sampleEnd, OnProgress: func(int) error { return nil }}
	writeErr := report.UpdateDayRecords(source)
	question := report.Question{
		Kind:    "seat-hours",
		GroupBy: "user",
		Span:    core.Span{From: day, To: day.AddDate(0, 0, 1)},
	}
	_, readErr := source.Answer(question)
	return errors.Join(writeErr, readErr)
}
