package audit

import (
	"io"
	"os"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// FoldAway forges a packed file: it passes one more row off as folded. With a seal it signs the result.
func FoldAway(path string, row uint64, seal auditdir.SignPackFunc) error {
	source, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }()
	p, err := auditfile.NewPackReader(source, nil)
	if err != nil {
		return err
	}
	return auditdir.Replace(path, func(out io.Writer) error {
		job := &packJob{checker: auditfile.ChainChecker{NextSeq: p.LastSeq + 1, LastHash: p.LastHash}}
		if job.out, err = auditfile.NewPackWriter(out, p.Contents); err != nil {
			return err
		}
		job.out.KeptHash = p.KeptHashBefore
		next, before := p.FirstSeq, auditfile.Hash(p.HashBefore)
		for i := range p.Blocks {
			rows, _ := p.ReadEntries(i, 0, p.LastSeq)
			for _, w := range rows {
				if w.FirstSeq() < w.Seq {
					before = w.Fold.PreviousChain
				}
				if w.Seq != row {
					w.Fold, next = &trail.Fold{
						OmittedRows:   w.Seq - next,
						PreviousChain: before,
						Repeats:       w.Occurrences() - 1,
					}, w.Seq+1
					_ = job.writeRecord(auditfile.Record{Entry: w}) // close reports it
				}
				before = w.Chain
			}
		}
		if seal == nil {
			return job.out.Close()
		}
		return job.signAndClose(seal)
	})
}

// SkipSync makes Close fast, for tests in which durability does not matter.
func (w *Writer) SkipSync() { w.needsSync = false }
