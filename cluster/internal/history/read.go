package history

import (
	"context"
	"fmt"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/report"
)

// Entries returns up to limit audit entries that follow entry number after. It reads them from the view, or from
// this node's files if the view no longer holds them. It skips entries that are in neither. A trail.Write is one
// audit entry.
func (k *Keeper) Entries(ctx context.Context, v *fsm.View, after uint64, limit int) ([]*trail.Write, error) {
	oldestInView := v.OldestWrite()
	allInView := after+1 >= oldestInView
	if allInView {
		return k.signErased(v, v.WritesAfter(after, limit)), nil
	}
	if err := k.awaitWritten(ctx, oldestInView-1); err != nil {
		return nil, err
	}
	entries, err := auditdir.ReadEntries(k.dir, after, limit)
	if err != nil {
		return nil, fmt.Errorf("can't read the audit trail: %w", err)
	}
	// Use the files only for the entries that the view no longer holds. The view supplies the rest.
	entries, compacted := cutEntriesAt(entries, oldestInView)
	recent := k.signErased(v, v.WritesAfter(oldestInView-1, limit-len(entries)))
	if compacted > 0 && len(recent) > 0 {
		// Compaction has removed the entries just before the view's oldest one. In the files, that entry has a Fold,
		// which records how many were removed. The view's version lacks the Fold, so add it to a copy.
		_, _, precedingHash := v.Chain()
		oldest := *recent[0]
		oldest.Fold = &trail.Fold{OmittedRows: compacted, PreviousChain: precedingHash}
		recent[0] = &oldest
	}
	return append(entries, recent...), nil
}

// cutEntriesAt returns the entries whose numbers are below seq. compacted is how many entries immediately before seq
// were removed by compaction, according to the first entry that is cut off.
func cutEntriesAt(entries []*trail.Write, seq uint64) (before []*trail.Write, compacted uint64) {
	for i, entry := range entries {
		if entry.Seq < seq {
			continue
		}
		if firstCovered := entry.FirstSeq(); firstCovered < seq {
			compacted = seq - firstCovered
		}
		return entries[:i], compacted
	}
	return entries, 0
}

// signErased signs the entries whose names were erased. The state machine can't do that, because it has no private
// key.
func (k *Keeper) signErased(v *fsm.View, entries []*trail.Write) []*trail.Write {
	for i, entry := range entries {
		if entry.Erased() {
			entries[i] = entry.Sealed(k.signingKey(v))
		}
	}
	return entries
}

// LastWrittenEntry returns the number of the last entry in the files.
func (k *Keeper) LastWrittenEntry() uint64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.writtenUpTo
}

// AwaitDir waits until the audit files hold all entries of a view, and returns their directory.
func (k *Keeper) AwaitDir(ctx context.Context, v *fsm.View) (string, error) {
	last := lastAuditEntryOf(v)
	return k.dir, k.awaitWritten(ctx, last)
}

// Retention returns how far back the history goes, or nil until Maintain has started.
func (k *Keeper) Retention() *auditindex.Retention { return k.maintenance.retention.Load() }

// SearchIndex returns the index that lets a search skip audit entries.
func (k *Keeper) SearchIndex() *auditindex.Index { return &k.maintenance.index }

// HourlyStats returns the hourly statistics of the trail.
func (k *Keeper) HourlyStats() *report.HourlyStats { return k.maintenance.stats }

// LastErasureIndex returns the index of the last erasure completed on this node's disk, or 0.
func (k *Keeper) LastErasureIndex() uint64 { return k.maintenance.lastErasureIndex.Load() }
