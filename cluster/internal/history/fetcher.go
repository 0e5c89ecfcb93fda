package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// A node compares its history with the others' after minFetchDelay, and then less and less often.
	minFetchDelay, maxFetchDelay = time.Second, time.Minute
	// daysPerFetch is how many days of statistics a node asks for at once.
	daysPerFetch = 100
	// maxWaitingImports bounds the backups whose history waits on the disk.
	maxWaitingImports = 2
	maxBreaks         = 100
)

// Members gives the fetcher access to the other nodes.
type Members interface {
	// Inventories returns each other member's latest inventory by id. It is nil if the member has sent none.
	Inventories(ctx context.Context) map[string]*Inventory
	// Fetch returns the result of a member's ExportPart.
	Fetch(ctx context.Context, id string, wish Wish) backup.History
}

// intakeState is the state of the work that fills the gaps of the history.
type intakeState struct {
	inventory atomic.Pointer[Inventory]
	// needsScan is set when gaps may be out of date. isWoken ends the fetcher's pause.
	needsScan, isWoken atomic.Bool
	arrivals           atomic.Uint64
	imports            chan *Incoming
	// breaks has the latest entries after which only a seat snapshot shows who has seats, such as those of restores.
	breaks atomic.Pointer[[]uint64]

	// The fields below belong to FetchMissing.
	gaps auditfile.Ranges
	// comparedUpTo has, for each member, the last of the breaks for which the node has seen its snapshot.
	comparedUpTo map[string]uint64
	// unwantedUpTo is the last entry that has expired, or for which there is no room.
	unwantedUpTo uint64
	// hasChanged is true if history has arrived since the last recount. earliestEntry is the time of its first entry.
	hasChanged    bool
	earliestEntry time.Time
}

// addBreak is called by the writer.
func (s *intakeState) addBreak(seq uint64) {
	list := *s.breaks.Load()
	s.breaks.Store(new(append(slices.Clone(list[max(0, len(list)+1-maxBreaks):]), seq)))
	s.isWoken.Store(true)
}

func (s *intakeState) note(entry time.Time) {
	s.hasChanged = true
	if s.earliestEntry.IsZero() || !entry.IsZero() && entry.Before(s.earliestEntry) {
		s.earliestEntry = entry
	}
}

// Inventory says which history the node has. It is nil until the node knows that, and can fetch history.
func (k *Keeper) Inventory() *Inventory {
	last := k.intake.inventory.Load()
	if last == nil {
		return nil
	}
	current := *last
	current.entries = auditfile.Union(append(slices.Clone(last.entries), auditfile.Gap{
		From: last.entries[len(last.entries)-1].To, To: k.lastEntryWithoutNewGap(),
	})...)
	current.erasedEntry = k.maintenance.lastPersonEntry.Load()
	return &current
}

// lastEntryWithoutNewGap returns the last entry in the files, or 0 if they have a gap that no scan has found yet.
func (k *Keeper) lastEntryWithoutNewGap() uint64 {
	last := k.LastWrittenEntry()
	if k.intake.needsScan.Load() {
		return 0
	}
	return last
}

func (k *Keeper) wakeFetcher() { k.intake.isWoken.Store(true) }

// FetchMissing gets the history that the node lacks from the other members, and runs imports, until the node stops.
func (k *Keeper) FetchMissing(ctx context.Context, node Node, members Members) {
	var due time.Time
	delay := minFetchDelay
	reported := ""
	for k.awaitBeat(ctx, node) {
		if !k.canFetch(node.View()) {
			continue
		}
		if k.intake.isWoken.Swap(false) {
			due, delay = time.Time{}, minFetchDelay
		}
		if time.Now().Before(due) {
			continue
		}
		err := k.fetchRound(ctx, node, members)
		if err != nil && err.Error() != reported && ctx.Err() == nil && !node.Stopping() {
			node.Log.Warn("history was not fetched from the other nodes; will retry", "reason", err)
			reported = err.Error()
		}
		due, delay = time.Now().Add(delay), min(2*delay, maxFetchDelay)
	}
}

// awaitBeat waits for a moment, or runs an import instead. It returns false if the node stops.
func (k *Keeper) awaitBeat(ctx context.Context, node Node) bool {
	select {
	case in := <-k.intake.imports:
		k.runImport(ctx, node, in)
	case <-time.After(pace.UntilBeat(minFetchDelay)):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

func (k *Keeper) canFetch(v *fsm.View) bool {
	// The nodes of 0.9.0 can neither send history nor verify a spliced file.
	return v.HasRule(rules.RebuildsContinueTheTrail) && k.signingKey(v) != nil && !k.isOfFormerTrail(v)
}

// Arrivals counts how often the node has completed its history from other nodes or a backup, since it started.
func (k *Keeper) Arrivals() uint64 { return k.intake.arrivals.Load() }

func (k *Keeper) fetchRound(ctx context.Context, node Node, members Members) error {
	err := k.takeStock(ctx, node)
	if err != nil || k.Inventory() == nil {
		return err
	}
	others := members.Inventories(ctx)
	before := k.Inventory()
	k.announceLack(others)
	for _, id := range slices.Sorted(maps.Keys(others)) {
		if !before.hasSameTrail(others[id]) {
			continue
		}
		if fetchErr := k.fetchFrom(ctx, node, members, id, others[id]); fetchErr != nil {
			err = errors.Join(err, fmt.Errorf("node %s: %w", id, fetchErr))
		}
	}
	if k.intake.hasChanged {
		fetched := before.canGetFrom(k.Inventory())
		node.Log.Info("fetched history from other nodes", "entries", fetched.Entries, "hours", fetched.Hours)
		k.wakeFetcher()
	}
	err = errors.Join(err, k.recount(ctx, node))
	k.announceLack(others)
	return err
}

// fetchFrom gets all that the node lacks and one member has, the newest first.
func (k *Keeper) fetchFrom(ctx context.Context, node Node, members Members, id string, other *Inventory) error {
	fetch := func(wish Wish) error {
		in, err := k.Receive(members.Fetch(ctx, id, wish))
		if err != nil {
			return err
		}
		defer in.Discard()
		in.eraser = func(v *fsm.View) (*trail.Eraser, uint64) {
			return v.Eraser(other.erasedEntry), lastAuditEntryOf(v)
		}
		if wish.SnapshotFrom == 0 {
			return k.absorb(ctx, node, in)
		}
		isCompared, err := k.absorbSnapshot(ctx, node, in, wish.SnapshotFrom)
		if isCompared {
			k.intake.comparedUpTo[id] = wish.SnapshotFrom
		}
		return err
	}
	var err error
	for _, seq := range *k.intake.breaks.Load() {
		if seq > k.intake.comparedUpTo[id] && err == nil {
			err = fetch(Wish{SnapshotFrom: seq})
		}
	}
	for days := range slices.Chunk(k.Inventory().wantedDays(other.statistics), daysPerFetch) {
		err = cmp.Or(err, fetch(Wish{Days: days}))
	}
	// A file that is damaged on that member, or gone by now, ends its turn.
	for tried := uint64(0); ; {
		wanted := k.wantedEntries().Within(other.entries)
		if len(wanted) == 0 || wanted[len(wanted)-1].To == tried {
			return err
		}
		tried = wanted[len(wanted)-1].To
		err = cmp.Or(err, fetch(Wish{Entry: tried}))
	}
}

func (k *Keeper) wantedEntries() auditfile.Ranges {
	return k.intake.gaps.Without(auditfile.Union(auditfile.Gap{To: k.intake.unwantedUpTo}))
}

// announceLack tells reports before when history is missing that another member has, or may have.
func (k *Keeper) announceLack(others map[string]*Inventory) {
	var before time.Time
	postpone := func(t time.Time) { before = slices.MaxFunc([]time.Time{before, t}, time.Time.Compare) }
	own := k.Inventory()
	for _, other := range others {
		wanted := k.wantedEntries()
		if own.hasSameTrail(other) {
			wanted = wanted.Within(other.entries)
			if days := own.wantedDays(other.statistics); len(days) > 0 {
				postpone(slices.MinFunc([]time.Time{days[0].Add(day), own.countsFrom}, time.Time.Compare))
			}
		}
		if len(wanted) > 0 {
			postpone(k.timeOfEntryAfter(wanted[len(wanted)-1].To))
		}
	}
	k.maintenance.stats.SetFetching(before)
}

// timeOfEntryAfter returns the zero time if no later entry can be read.
func (k *Keeper) timeOfEntryAfter(seq uint64) time.Time {
	if entries, _ := auditdir.ReadEntries(k.dir, seq, 1); len(entries) > 0 {
		return time.UnixMilli(entries[0].WallMs).UTC()
	}
	return time.Time{}
}

// takeStock brings the inventory up to date. It reads the audit files only after a start or a new gap.
func (k *Keeper) takeStock(ctx context.Context, node Node) (err error) {
	view := node.View()
	if err := k.awaitWritten(ctx, lastAuditEntryOf(view)); err != nil {
		return err
	}
	own := k.Inventory()
	if k.intake.needsScan.Swap(false) || own == nil || own.inheritedEntry != view.InheritedTrail().GetLastRow() {
		if err = k.setFormerTrailAside(view); err == nil {
			k.intake.gaps, err = auditdir.FindGaps(k.dir)
		}
		k.intake.unwantedUpTo = 0
	}
	if err != nil {
		k.intake.needsScan.Store(true)
		return err
	}
	k.publishInventory(view)
	return nil
}

// setFormerTrailAside makes room for the entries that a rebuilt cluster has inherited (rule B7).
func (k *Keeper) setFormerTrailAside(view *fsm.View) error {
	inherited := view.InheritedTrail()
	if inherited == nil {
		return nil
	}
	state := k.maintenance
	state.mu.Lock()
	defer state.mu.Unlock()
	return audit.SetFormerTrailAside(state.packer.Options, inherited.FormerLastRow, func() error {
		return errors.Join(state.stats.DeleteFrom(time.Time{}), state.index.Trim(k.dir))
	})
}

func (k *Keeper) publishInventory(view *fsm.View) {
	list, _, _ := auditdir.ListFiles(k.dir) // the maintenance reports the error
	if len(list) == 0 {
		return
	}
	all := auditfile.Union(auditfile.Gap{From: list[0].FirstSeq, To: lastAuditEntryOf(view)})
	k.intake.gaps = k.intake.gaps.Without(auditfile.Union(auditfile.Gap{To: list[0].FirstSeq - 1}))
	x := &Inventory{
		entries: all.Without(k.intake.gaps), gaps: k.wantedEntries(),
		inheritedEntry: view.InheritedTrail().GetLastRow(),
	}
	if len(x.entries) == 0 {
		return
	}
	x.statistics, x.countsFrom = k.maintenance.stats.Coverage()
	if x.countsFrom.IsZero() {
		x.countsFrom = k.timeOfEntryAfter(x.entries[len(x.entries)-1].From - 1)
	}
	k.intake.inventory.Store(x)
}
