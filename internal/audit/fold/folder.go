package fold

import (
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditfile"
)

// Folder drops heartbeats and repeated denials from a stream of audit entries. Each entry that it keeps records in a
// trail.Fold how many entries were dropped before it.
type Folder struct {
	// Emit receives the entries and gaps that are kept.
	Emit func(auditfile.Record) error
	// NextSeq is the first entry number that no emitted record covers yet.
	NextSeq uint64
	repeats RepeatDetector
	pending []*pendingEntry
}

// pendingEntry is an entry that is kept unless a later repeat of the same denial replaces it.
type pendingEntry struct {
	// entry is nil once it was replaced.
	entry *trail.Write
	// hashBefore is the hash chain before the entry.
	hashBefore auditfile.Hash
	// repeats counts the earlier denials that the entry replaces.
	repeats uint64
}

// AddEntry adds the next entry, with the hash chain before it. If keep is set, the entry is never dropped.
func (f *Folder) AddEntry(entry *trail.Write, hashBefore auditfile.Hash, keep bool) error {
	// The hash chain can't verify an entry whose names were erased, so dropping such an entry could hide a forgery.
	keep = keep || entry.Erased()
	isHeartbeat := IsHeartbeat(entry)
	if isHeartbeat && !keep {
		return nil
	}
	p := &pendingEntry{entry: entry, hashBefore: hashBefore}
	f.pending = append(f.pending, p)
	if !isHeartbeat {
		// A series tracks the repeats of one denial.
		if series := f.repeats.trackEntry(entry); series != nil {
			series.add(p, keep)
		}
	}
	if len(f.pending) >= maxPending {
		return f.Flush()
	}
	return nil
}

// add makes an entry the newest repeat of a denial, and drops the previous repeat. If keep is set, the next repeat
// won't drop this entry.
func (s *denialSeries) add(p *pendingEntry, keep bool) {
	if s.newestRepeat != nil {
		p.repeats = s.newestRepeat.repeats + 1
		s.newestRepeat.entry = nil
	}
	s.newestRepeat = p
	if keep {
		s.newestRepeat = nil
	}
}

// AddGap adds a gap. The entry before the gap must have been kept.
func (f *Folder) AddGap(g *auditfile.Gap) error {
	if err := f.Flush(); err != nil {
		return err
	}
	f.NextSeq = g.To + 1
	return f.Emit(auditfile.Record{Gap: g})
}

// Flush emits the pending entries, and ends all series of denials.
func (f *Folder) Flush() error {
	for _, p := range f.pending {
		if p.entry == nil {
			continue
		}
		if p.entry.Seq > f.NextSeq || p.repeats > 0 {
			p.entry.Fold = &trail.Fold{
				OmittedRows:   p.entry.Seq - f.NextSeq,
				PreviousChain: p.hashBefore,
				Repeats:       p.repeats,
			}
		}
		f.NextSeq = p.entry.Seq + 1
		if err := f.Emit(auditfile.Record{Entry: p.entry}); err != nil {
			return err
		}
	}
	f.pending = nil
	f.repeats = RepeatDetector{}
	return nil
}
