package audit

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// FormerDir is the subdirectory with the few entries that a rebuilt cluster wrote before it restored its backup. The
// backup's entries have taken their numbers.
const FormerDir = "before-rebuild"

// SetFormerTrailAside moves the node's own entries up to the number last into FormerDir, and leaves a gap. If there are
// any, it first calls onMove. The Writer must be past them. After a crash, another call completes the work.
func SetFormerTrailAside(o auditdir.Options, last uint64, onMove func() error) error {
	list, _, err := auditdir.ListFiles(o.Dir)
	var former []auditdir.File
	for i, f := range withoutOpenFile(list) {
		if list[i+1].FirstSeq-1 > last {
			break
		}
		if contents, _ := auditfile.ReadContents(f.Path); !contents.Spliced { // a plain file has no contents
			former = append(former, f)
		}
	}
	if len(former) == 0 {
		return err
	}
	end := list[slices.Index(list, former[len(former)-1])+1].FirstSeq - 1
	aside := filepath.Join(o.Dir, FormerDir)
	if err := errors.Join(onMove(), os.MkdirAll(aside, 0o700)); err != nil {
		return err
	}
	gap := auditdir.File{Path: filepath.Join(aside, "gap"), FirstSeq: 1}
	err = errors.Join(
		dropSnapshots(o.Dir, func(s SeatSnapshot) bool { return s.Seq <= last }),
		auditdir.MoveCheckpoints(o.Dir, aside),
		auditdir.Replace(gap.Path, func(out io.Writer) error { return writeGap(out, o, end) }),
		// Erase leaves the newest file alone.
		os.WriteFile(filepath.Join(aside, auditdir.FileName(end+1)), nil, 0o600),
	)
	for _, f := range former {
		if linkErr := os.Link(f.Path, filepath.Join(aside, filepath.Base(f.Path))); !os.IsExist(linkErr) {
			err = errors.Join(err, linkErr)
		}
	}
	if err := errors.Join(err, atomicfile.SyncDir(aside)); err != nil {
		return err
	}
	return auditdir.Exchange(o.Dir, former, []auditdir.File{gap})
}

// writeGap writes a packed file that records the entries from 1 up to a number as missing.
func writeGap(out io.Writer, o auditdir.Options, upTo uint64) (err error) {
	header := auditfile.Header{Version: auditfile.Version, Node: o.Node, FirstSeq: 1, OldestRetainedSeq: 1}
	job := new(packJob)
	if job.out, err = auditfile.NewPackWriter(out, auditfile.Contents{Header: header, Spliced: true}); err != nil {
		return err
	}
	if err := job.writeRecord(auditfile.Record{Gap: &auditfile.Gap{From: 1, To: upTo}}); err != nil {
		return err
	}
	return job.signAndClose(o.SignPack)
}
