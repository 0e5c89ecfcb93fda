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

// ExportPart returns the statistics of some days and, unless entry is 0, the file with an entry, for another node.
func (k *Keeper) ExportPart(entry uint64, days []time.Time, yield func() error) backup.History {
	return func(visit func(backup.HistoryFile) error) error {
		e := exporter{Keeper: k, visit: visit, yield: yield, upTo: min(entry, k.LastWrittenEntry())}
		return e.export(auditfile.Gap{From: entry, To: e.upTo}, days)
	}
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
		// A snapshot belongs to the file with the entry after it.
		belongsElsewhere := func(s audit.SeatSnapshot) bool { return s.Seq+1 < f.FirstSeq || s.Seq >= last }
		if err := e.exportEntries(f, slices.DeleteFunc(slices.Clone(snapshots), belongsElsewhere)); err != nil {
			return err
		}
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
