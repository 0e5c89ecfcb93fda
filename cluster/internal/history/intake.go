package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/verify"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/stats"
)

// History from another node and from a backup takes the same way. Receive stores its files beside the audit trail,
// absorb takes what the node lacks from them, and recount brings the derived files up to date.

const (
	// incomingPrefix begins the names of the directories with received files.
	incomingPrefix = "incoming-"
	// recountFile has the time from which the statistics must be counted again, in Unix milliseconds.
	recountFile = "recount"
)

// Incoming is history that has been received, and not checked yet.
type Incoming struct {
	dir   string
	packs []auditdir.File
	// eraser returns an Eraser for the names that the files may still have, and the last entry that may be used. It
	// returns nil if no entry may.
	eraser func(*fsm.View) (*trail.Eraser, uint64)
	// until is when a backup was written, and imported gets the result of its import.
	until    time.Time
	imported chan error
	// IsEmpty is true if no file has arrived.
	IsEmpty bool
}

// Receive stores some history. The caller must pass the result to Import, or discard it.
func (k *Keeper) Receive(history backup.History) (*Incoming, error) {
	dir, err := os.MkdirTemp(k.dir, incomingPrefix)
	if err != nil {
		return nil, err
	}
	in := &Incoming{dir: dir, IsEmpty: true}
	if err := cmp.Or(os.Mkdir(filepath.Join(dir, stats.Directory), 0o700), history(in.save)); err != nil {
		in.Discard()
		return nil, err
	}
	return in, nil
}

// save keeps the first of several files with one name, except for packed files, which may have different entries.
func (in *Incoming) save(f backup.HistoryFile) error {
	in.IsEmpty = false
	path := filepath.Join(in.dir, f.Name)
	switch filepath.Ext(f.Name) {
	case ".zip":
		path = filepath.Join(in.dir, stats.Directory, f.Name)
	case ".pack":
		first, _ := strconv.ParseUint(strings.TrimSuffix(f.Name, ".pack"), 10, 64) // verification checks it
		path = filepath.Join(in.dir, fmt.Sprint("received-", len(in.packs), ".pack"))
		in.packs = append(in.packs, auditdir.File{Path: path, FirstSeq: first})
	}
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	return backup.SaveFile(path, f)
}

// Discard deletes the files.
func (in *Incoming) Discard() { _ = os.RemoveAll(in.dir) } // the next start tries again

// Import has the node take the history that it lacks from a backup's files, and discard them. past is that of the
// backup. A file that can't be used doesn't stop the others. The channel gets the result, unless the node stops first.
func (k *Keeper) Import(in *Incoming, past *fsm.Past) <-chan error {
	in.eraser = func(v *fsm.View) (*trail.Eraser, uint64) { return v.EraserForHistoryOf(past) }
	in.until, in.imported = past.Clock.Wall(), make(chan error, 1)
	select {
	case k.intake.imports <- in:
	default:
		in.Discard()
		in.imported <- errors.New("the node is still busy with the history of earlier restores")
	}
	return in.imported
}

func (k *Keeper) runImport(ctx context.Context, node Node, in *Incoming) {
	defer in.Discard()
	k.maintenance.stats.SetFetching(in.until)
	err := k.takeStock(ctx, node)
	if err == nil {
		err = errors.Join(k.absorb(ctx, node, in), k.recount(ctx, node))
	}
	if err != nil {
		node.Log.Error("some of the backup's history was not restored", "reason", err)
	} else {
		node.Log.Info("the backup's history was restored")
	}
	k.maintenance.stats.SetFetching(time.Time{})
	k.wakeFetcher()
	in.imported <- err
}

// absorb takes the statistics first, so that it knows which of the entries are counted already.
func (k *Keeper) absorb(ctx context.Context, node Node, in *Incoming) (err error) {
	for _, date := range stats.StoredDays(in.dir) {
		covered, _, readErr := report.DayCoverage(in.dir, date, true)
		if readErr != nil {
			err = errors.Join(err, fmt.Errorf("the statistics of %s: %w", date.Format(time.DateOnly), readErr))
		} else if len(k.Inventory().wantedDays(covered)) > 0 {
			k.intake.note(time.Time{})
			err = errors.Join(err, k.maintenance.stats.AddDay(in.dir, date))
		}
	}
	k.publishInventory(node.View())
	// The newest file comes first, because its hash chain leads to the node's own entries, and vouches for the next.
	slices.SortStableFunc(in.packs, func(a, b auditdir.File) int { return cmp.Compare(b.FirstSeq, a.FirstSeq) })
	for _, f := range in.packs {
		if packErr := k.absorbPack(ctx, node, in, f); packErr != nil && ctx.Err() == nil {
			err = errors.Join(err, fmt.Errorf("the audit entries from %d on: %w", f.FirstSeq, packErr))
		}
	}
	return cmp.Or(ctx.Err(), err)
}

// absorbPack fills the gaps that a packed file has entries for.
func (k *Keeper) absorbPack(ctx context.Context, node Node, in *Incoming, f auditdir.File) error {
	for wanted := k.wantedEntries(); len(wanted) > 0; {
		view := node.View()
		eraser, upTo := in.eraser(view)
		if eraser == nil {
			return nil
		}
		splicer := k.newSplicer(view, in.dir, eraser, node.Pacer.Job(ctx))
		splice, err := splicer.Prepare(f, wanted, min(upTo, k.LastWrittenEntry()))
		if splice == nil {
			return err
		}
		// Nodes delete expired entries at midnight, when they also close their files.
		if splice.FirstEntryMs < time.UnixMilli(view.RetainedFromMs()).Truncate(day).UnixMilli() {
			k.intake.unwantedUpTo = max(k.intake.unwantedUpTo, splice.LastSeq)
			return nil
		}
		if err := k.insert(ctx, node, view, splicer, splice); errors.Is(err, errErasurePending) {
			continue
		} else if err != nil {
			return err
		}
		wanted = k.wantedEntries().Within(auditfile.Union(auditfile.Gap{To: splice.FirstSeq - 1}))
	}
	return nil
}

// absorbSnapshot takes another node's first seat snapshot after a break, if that is earlier than the node's own. A node
// that learns of a restore late can't take one in time. It reports whether it could compare the two.
func (k *Keeper) absorbSnapshot(ctx context.Context, node Node, in *Incoming, breakSeq uint64) (bool, error) {
	theirs, exists := firstSnapshotFrom(in.dir, breakSeq)
	if !exists || theirs.Seq > k.LastWrittenEntry() {
		return false, nil
	}
	k.maintenance.mu.Lock()
	defer k.maintenance.mu.Unlock()
	if own, exists := firstSnapshotFrom(k.dir, breakSeq); exists && own.Seq <= theirs.Seq {
		return true, nil
	}
	view, from := node.View(), k.timeOfEntryAfter(breakSeq-1)
	eraser, _ := in.eraser(view)
	k.intake.note(from)
	err := k.recountFrom(from)
	if err == nil {
		err = k.newSplicer(view, in.dir, eraser, node.Pacer.Job(ctx)).Erasure.CopySnapshot(theirs, k.dir)
	}
	return err == nil, err
}

func (k *Keeper) newSplicer(view *fsm.View, workDir string, eraser *trail.Eraser, yield func() error) audit.Splicer {
	// A key that is retired now has signed the older files. Only members and operators can send files.
	keys := slices.Concat(view.SigningKeys(), view.RetiredKeys())
	return audit.Splicer{
		Options: k.maintenance.packer.Options,
		WorkDir: workDir,
		Verify:  func(f auditdir.File) error { return verify.CheckPacked(f, keys, yield) },
		Erasure: audit.Erasure{NameEraser: eraser, SigningKey: k.signingKey(view), TrustedKeys: keys, Yield: yield},
	}
}

// insert returns errErasurePending if somebody has been erased since view, for which the splice was prepared.
func (k *Keeper) insert(ctx context.Context, node Node, view *fsm.View, s audit.Splicer, splice *audit.Splice) error {
	k.maintenance.mu.Lock()
	defer k.maintenance.mu.Unlock()
	if node.View().HasErasuresAfter(lastAuditEntryOf(view)) {
		return errErasurePending
	}
	list, _, err := auditdir.ListFiles(k.dir)
	if err == nil && list[len(list)-1].FirstSeq <= splice.LastSeq {
		err = k.rotateAfter(ctx, splice.LastSeq)
	}
	if err := cmp.Or(err, k.noteUncounted(splice)); err != nil {
		return err
	}
	if err := s.Insert(splice, audit.ListSeatSnapshots(s.WorkDir)); err != nil {
		k.intake.needsScan.Store(true)
		return err
	}
	k.intake.gaps = k.intake.gaps.Without(auditfile.Union(splice.Range()))
	k.publishInventory(view)
	// Older entries would only displace newer ones.
	_, _, excess, err := auditdir.ListExcess(s.Options)
	if own := k.Inventory().entries; excess > 0 && own[0].From == splice.FirstSeq {
		k.intake.unwantedUpTo = splice.FirstSeq
	}
	return err
}

// noteUncounted records that the statistics must be counted again, unless they cover the time of a splice.
func (k *Keeper) noteUncounted(splice *audit.Splice) error {
	from, to := time.UnixMilli(splice.FirstEntryMs), time.UnixMilli(splice.LastEntryMs+1)
	k.intake.note(from)
	own := k.Inventory()
	uncounted := report.Millis(from, to).Without(own.statistics)
	if to.Before(own.countsFrom) && uncounted.Count() <= toleranceMs &&
		len(report.Millis(from, to).Within(own.statistics)) > 0 {
		return nil
	}
	return k.recountFrom(from)
}

// recountFrom has the statistics counted again from a time. It writes a file, so that a crash can't leave them wrong.
func (k *Keeper) recountFrom(from time.Time) error {
	if earlier, isSet := k.readRecountFile(); isSet && earlier.Before(from) {
		return nil
	}
	return atomicfile.WriteDurably(filepath.Join(k.dir, recountFile), fmt.Append(nil, from.UnixMilli()))
}

func (k *Keeper) readRecountFile() (from time.Time, isSet bool) {
	text, _ := os.ReadFile(filepath.Join(k.dir, recountFile)) // normally there is none
	ms, err := strconv.ParseInt(string(text), 10, 64)
	return time.UnixMilli(ms), err == nil
}

// recount makes the maintenance build again what it has derived from the incomplete history.
func (k *Keeper) recount(ctx context.Context, node Node) error {
	statisticsFrom, isSet := k.readRecountFile()
	if !isSet && !k.intake.hasChanged || ctx.Err() != nil {
		return nil
	}
	state := k.maintenance
	state.mu.Lock()
	defer state.mu.Unlock()
	view := node.View()
	never := view.Clock().Wall().Add(2 * day)
	if !isSet {
		statisticsFrom = never
	}
	source := report.Source{Path: k.dir, LastSeq: lastAuditEntryOf(view), ClockSetbacks: view.ClockSetbacks()}
	if err := state.stats.Recount(source, cmp.Or(k.intake.earliestEntry, never), statisticsFrom); err != nil {
		return err
	}
	state.index.ForgetRequesters()
	state.lastDailyInputs = dailyInputs{}
	state.compactedUpTo = 0
	k.intake.hasChanged, k.intake.earliestEntry = false, time.Time{}
	k.publishInventory(view)
	k.intake.arrivals.Add(1)
	return auditdir.RemoveIfExists(filepath.Join(k.dir, recountFile))
}

// removeIncoming deletes the received files that a crash has left behind.
func removeIncoming(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), incomingPrefix) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
	return err
}
