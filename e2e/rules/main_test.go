package rules_test

import (
	"errors"
	"log"
	"os"
	"testing"
	"time"

	"github.com/licet/licet/internal/report"
)

func TestMain(m *testing.M) {
	if err := packOnce(); err != nil {
		log.Fatal(err)
	}
	m.Run()
}

// packOnce packs and unpacks a sheet in real time. All nodes share one packer and one unpacker, which make their
// channels at the first use, and a channel that was made under virtual time belongs to that test alone.
func packOnce() error {
	dir, err := os.MkdirTemp("", "licet-rules-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.CopyFS(dir, os.DirFS("../../internal/report/testdata/released/552d427")); err != nil {
		return err
	}
	date := time.Date(2026, 3, 3, 0, 0, 0, 0, time.UTC)
	s := report.Source{Path: dir, Last: 24, Now: date.Add(49 * time.Hour), Yield: func(int) error { return nil }}
	kept := report.KeepSheets(s)
	_, err = s.Answer(report.Question{Kind: "seat-hours", By: "user", Span: report.Span{From: date, To: date.Add(day)}})
	return errors.Join(kept, err)
}
