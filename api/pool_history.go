package api

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/display/noun"
)

// A pool's history is read from the audit trail. Undoing a change is no command of its own: the node works out the
// definitions, and the client sends them like any others (rule P14).

// poolChangeKinds are the kinds of audit entries that a pool's history has.
var poolChangeKinds = []string{"put_pool", "put_pools", "move_seats", "activate_pool", "put_contract", "restore_backup"}

// pastChange is an entry of a pool's history.
type pastChange struct {
	apiv1.PoolHistoryEntry
	// undone are the outcomes that an undo reverses. A move of seats has one for each of its pools.
	undone []*fsmpb.Outcome
}

func (s *service) getPoolHistory(c *call) (any, error) {
	before := c.query.Number("before", 1, request.MaxID, request.MaxID)
	limit := c.query.PageSize()
	v, pool, err := s.lookUpPool(c)
	if err != nil {
		return nil, err
	}

	changes, page, err := s.readPoolHistory(c, v, pool, &auditScan{pageSize: limit}, before)
	page.Entries = convert.List(changes, func(x pastChange) apiv1.PoolHistoryEntry { return x.PoolHistoryEntry })
	return page, err
}

// readPoolHistory returns a pool's changes before an entry, the newest first, and a page without its entries.
func (s *service) readPoolHistory(
	c *call, v *fsm.View, pool *seats.Pool, scan *auditScan, before uint64,
) (changes []pastChange, page apiv1.PoolHistory, err error) {
	if c.customer != "" { // the entries name the vendor's staff, and the pool may have had another owner
		return nil, page, problems.Forbidden(c.principal, "hosted customers can't read a pool's history").
			WithNext("Ask the operator of this license server.")
	}

	isChange := func(kind string) bool { return slices.Contains(poolChangeKinds, kind) }
	scan.filter = auditFilter{outcome: "ok", excludedKinds: slices.DeleteFunc(trail.KindNames(), isChange)}
	scan.subject.pool = pool.Name
	s.beginScan(c, v, scan, s.Node.Pacer().Job(c.ctx))
	defer scan.indexSearch.Close()
	if err := scan.scanBackward(before); err != nil {
		return nil, page, err
	}

	for _, entry := range slices.Backward(scan.entries) {
		change, err := changeOfPool(v, pool, entry)
		if err != nil {
			return nil, page, err
		}
		if change.Created || len(change.Changes) > 0 {
			changes = append(changes, change)
		}
		if change.Created { // any earlier entries are about a deleted pool of the same name
			return changes, page, nil
		}
	}
	if scan.coveredFrom > 1 {
		page.Previous = scan.coveredFrom
	}
	page.Incomplete = len(scan.gaps) > 0
	return changes, page, nil
}

// changeOfPool returns what an audit entry has changed in a pool.
func changeOfPool(v *fsm.View, pool *seats.Pool, entry *trail.Write) (change pastChange, err error) {
	row, rowErr := convert.AuditEntry(entry, v)
	decisions, err := subject.Decisions(entry)
	if err := cmp.Or(rowErr, err); err != nil {
		return change, err
	}

	change.PoolHistoryEntry = apiv1.PoolHistoryEntry{
		Seq: row.Seq, Time: row.Time, Kind: row.Kind, Actor: cmp.Or(row.ActorName, row.Actor),
	}
	add := func(o *fsmpb.Outcome) { change.Changes = append(change.Changes, convert.AuditChanges("", o)...) }
	for _, d := range decisions {
		o, record := d.Outcome, d.Outcome.GetPool().GetPool()
		isOwn := record.GetId() == pool.ID
		if isOwn {
			add(&fsmpb.Outcome{Before: o.Before, After: o.After})
			change.Created = o.Before == nil && record.Revision == row.Seq && record.CreatedMs == entry.WallMs &&
				(d.Body == nil || d.Body.GetPutPool().GetCreate())
		}
		if o.Before.GetPool().GetPool() != nil && (isOwn || row.Kind == "move_seats") {
			change.undone = append(change.undone, o)
		}

		for _, x := range o.Followed { // its contracts have created or resized the pool
			if x.Pool.GetName() == pool.Name && entry.WallMs >= pool.CreatedMs && !isOwn {
				change.Created = x.FormerSize == 0 && entry.WallMs == pool.CreatedMs
				add(poolDifference(&fsmpb.Pool{Size: x.FormerSize}, &fsmpb.Pool{Size: x.Pool.Size}))
			}
		}
		for _, x := range o.GetRestored().GetObjects() {
			if x.List == fsm.PoolList && x.Name == pool.Name {
				add(&fsmpb.Outcome{Before: x.Before, After: x.After})
			}
		}
	}
	change.Undoable = len(change.undone) > 0
	return change, nil
}

// poolDifference returns an outcome that has changed one definition into another.
func poolDifference(before, after *fsmpb.Pool) *fsmpb.Outcome {
	version := func(pool *fsmpb.Pool) *fsmpb.Version {
		return &fsmpb.Version{Kind: &fsmpb.Version_Pool{Pool: &fsmpb.PoolRecord{Pool: pool}}}
	}
	return &fsmpb.Outcome{Before: version(before), After: version(after)}
}

func (s *service) getPoolUndo(c *call) (any, error) {
	seq := c.query.ID("entry")
	v, pool, err := s.lookUpPool(c)
	if err != nil {
		return nil, err
	}

	const searchedChanges = 100 // the latest ones may have changed nothing
	scan := &auditScan{pageSize: searchedChanges, stopSeq: max(seq, 1) - 1}
	changes, _, err := s.readPoolHistory(c, v, pool, scan, cmp.Or(seq, pool.Revision)+1)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(changes, func(x pastChange) bool { return x.Undoable && (seq == 0 || x.Seq == seq) })
	if i < 0 {
		return nil, problems.Newf(apiv1.CodeNotUndoable, "Pool %s has no such change of its settings.", pool.Name).
			WithNext("`licet pool show " + pool.Name + " --history` lists the changes.")
	}

	undo := apiv1.PoolUndo{Entry: changes[i].Seq}
	for _, outcome := range changes[i].undone {
		if err := addUndonePool(c, v, &undo, outcome); err != nil {
			return nil, err
		}
	}
	if len(undo.Changes) == 0 {
		return nil, problems.Newf(apiv1.CodeNotUndoable, "Change %d of pool %s is already undone.",
			undo.Entry, pool.Name).WithNext("You don't have to do anything.")
	}
	return undo, nil
}

// addUndonePool adds the definition that reverses an outcome.
func addUndonePool(c *call, v *fsm.View, undo *apiv1.PoolUndo, o *fsmpb.Outcome) error {
	record := o.GetPool().GetPool()
	pool := v.PoolDefinition(record.Pool.Name)
	if pool == nil || pool.ID != record.Id || !v.CoversPool(c.principal, pool.Name) {
		return problems.Newf(apiv1.CodeNotUndoable,
			"Change %d also changed a pool that was deleted, or that you can't manage.", undo.Entry)
	}

	undone, conflicts := subject.Undo(pool.Pool, o.Before.GetPool().GetPool(), o.After.GetPool().GetPool())
	if len(conflicts) > 0 {
		return problems.Newf(apiv1.CodeNotUndoable, "Since change %d, pool %s has got other values for: %s.",
			undo.Entry, pool.Name, strings.Join(conflicts, ", ")).
			WithNext("Undo the later change first, or change the pool's settings by hand.")
	}

	prefix := fsm.PoolList + "." + pool.Name + "."
	undo.Changes = append(undo.Changes, convert.AuditChanges(prefix, poolDifference(pool.Pool, undone))...)
	item := apiv1.PoolBatchItem{Definition: replacementOf(pool, undone), Revision: pool.Revision}
	undo.Pools = append(undo.Pools, item)
	return nil
}

// replacementOf returns the request that gives a pool exactly a definition. It spells out the empty fields that would
// otherwise keep their present values.
func replacementOf(pool *seats.Pool, next *fsmpb.Pool) apiv1.PoolDefinition {
	d := convert.Pool(&fsmpb.PoolRecord{Pool: next}, nil).Definition
	noun.SpellOutRemovals(&d, convert.Pool(pool.Proto(), nil).Definition)
	if pool.GetFollow() {
		d.Follow = new(next.GetFollow())
	} else if next.GetFollow() {
		d.Size = 0 // the contracts may grant another number by now
	}
	for i, seat := range d.Seats {
		d.Seats[i].OutOfService = cmp.Or(seat.OutOfService, new(""))
	}
	return d
}
