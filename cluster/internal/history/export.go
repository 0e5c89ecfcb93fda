package history

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/report/stats"
)

// ErrNotReady means that the files don't match the state yet.
var ErrNotReady = errors.New("the node is still erasing names from its history, or making room for a backup's")

// IsExportable reports whether the files have no names that a view has erased, and belong to its trail.
func (k *Keeper) IsExportable(v *fsm.View) bool {
	own := k.Inventory()
	return own != nil && !v.HasErasuresAfter(own.erasedEntry) && own.inheritedEntry == v.InheritedTrail().GetLastRow()
}

// Export returns the history up to a view, for a backup. With closedOnly, it leaves out the files that still grow.
func (k *Keeper) Export(ctx context.Context, v *fsm.View, closedOnly bool, yield func() error) backup.History {
	return func(visit func(backup.HistoryFile) error) error {
		if err := k.awaitWritten(ctx, lastAuditEntryOf(v)); err != nil {
			return err
		}
		if !k.IsExportable(v) {
			return ErrNotReady
		}
		// The inventory may be a moment behind, and a store deletes whatever is in neither a gap nor a file.
		gaps, err := auditdir.FindGaps(k.dir)
		if err != nil {
			return err
		}
		text, _ := json.Marshal(append([]auditfile.Gap{}, gaps...)) // numbers can always be encoded
		if err := visit(inMemory(backup.GapsFile, text)); err != nil {
			return err
		}
		e := exporter{Keeper: k, visit: visit, yield: yield, upTo: lastAuditEntryOf(v), closedOnly: closedOnly}
		return e.export(auditfile.Gap{From: 1, To: e.upTo}, stats.StoredDays(k.dir))
	}
}

// Wish is what a node asks another one for. Each field is optional.
type Wish struct {
	// Entry asks for the file with an audit entry, and SnapshotFrom for the first seat snapshot at or after one.
	Entry, SnapshotFrom uint64
	// Days asks for statistics.
	Days []time.Time
}

// ExportPart returns the files that another node wishes for, as far as this one has them.
func (k *Keeper) ExportPart(wish Wish, yield func() error) backup.History {
	return func(visit func(backup.HistoryFile) error) error {
		e := exporter{Keeper: k, visit: visit, yield: yield, upTo: min(wish.Entry, k.LastWrittenEntry())}
		if wish.SnapshotFrom == 0 {
			return e.export(auditfile.Gap{From: wish.Entry, To: e.upTo}, wish.Days)
		}
		if snapshot, exists := firstSnapshotFrom(k.dir, wish.SnapshotFrom); exists {
			return e.exportFile(snapshot.Path(), true)
		}
		return nil
	}
}

func firstSnapshotFrom(dir string, seq uint64) (first audit.SeatSnapshot, exists bool) {
	for _, snapshot := range audit.ListSeatSnapshots(dir) {
		if snapshot.Seq >= seq {
			return snapshot, true
		}
	}
	return first, false
}

func inMemory(name string, content []byte) backup.HistoryFile {
	return backup.HistoryFile{Name: name, Size: int64(len(content)), Content: bytes.NewReader(content)}
}

type exporter struct {
	*Keeper
	visit func(backup.HistoryFile) error
	yield func() error
	// upTo is the entry after which a plain file is cut off.
	upTo       uint64
	closedOnly bool
}

// export visits the files with some entries, each with its seat snapshots, and then the statistics of some days.
func (e exporter) export(entries auditfile.Gap, days []time.Time) error {
	list, _, err := auditdir.ListFiles(e.dir)
	if err != nil {
		return err
	}
	snapshots := audit.ListSeatSnapshots(e.dir)
	for i, f := range list {
		last := e.upTo
		if i+1 < len(list) {
			last = list[i+1].FirstSeq - 1
		}
		if last < entries.From || f.FirstSeq > entries.To {
			continue
		}
		own := func(s audit.SeatSnapshot) bool { return f.FirstSeq <= s.Seq+1 && s.Seq <= last }
		others := func(s audit.SeatSnapshot) bool { return !own(s) }
		if err := e.exportEntries(f, slices.DeleteFunc(slices.Clone(snapshots), others)); err != nil {
			return err
		}
		snapshots = slices.DeleteFunc(snapshots, own) // one between two files goes with the first
	}
	for i, date := range days {
		if err := e.exportFile(stats.DayPath(e.dir, date), i+1 < len(days)); err != nil {
			return err
		}
	}
	return nil
}

func (e exporter) exportEntries(f auditdir.File, snapshots []audit.SeatSnapshot) error {
	for _, snapshot := range snapshots {
		if err := e.exportFile(snapshot.Path(), f.IsPacked()); err != nil {
			return err
		}
	}
	if f.IsPacked() || e.closedOnly {
		return e.exportFile(f.Path, f.IsPacked())
	}
	// Packing makes a file small enough for memory, and signs it.
	var packed bytes.Buffer
	err := audit.PackPart(&packed, f, e.upTo, e.maintenance.packer.SignPack, e.yield)
	if errors.Is(err, auditfile.ErrDamaged) {
		e.log.Error("an audit file was left out of a copy of the history; check it with `licet audit verify`",
			"file", f.Path, "reason", err)
	}
	if auditfile.IsUnreadable(err) {
		return nil // one damaged file must not prevent all backups
	} else if err != nil {
		return err
	}
	return e.visit(inMemory(filepath.Base(f.PackedPath()), packed.Bytes()))
}

func (e exporter) exportFile(path string, isClosed bool) error {
	if e.closedOnly && !isClosed {
		return nil
	}
	return backup.VisitFile(path, filepath.Base(path), isClosed, e.visit)
}
