// Package poolhistory reads a pool's changes from audit entries, and works out how to undo them (rule P14). An undo is
// no command of its own: the client sends the resulting definitions like any others.
package poolhistory

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/display/noun"
)

// Kinds are the kinds of audit entries that a pool's history has.
var Kinds = []string{
	"put_pool", "put_pools", "move_seats", "activate_pool", "plan_maintenance", "report_fault", "put_contract",
	"restore_backup",
}

// Change is an entry of a pool's history.
type Change struct {
	apiv1.PoolHistoryEntry
	// undone are the outcomes that an undo reverses. A move of seats has one for each of its pools.
	undone []*fsmpb.Outcome
}

// ChangeIn returns what an audit entry has changed in a pool.
func ChangeIn(v *fsm.View, pool *pools.Pool, entry *trail.Write) (change Change, err error) {
	row, rowErr := convert.AuditEntry(entry, v)
	decisions, err := subject.Decisions(entry)
	if err := cmp.Or(rowErr, err); err != nil {
		return change, err
	}

	change.PoolHistoryEntry = apiv1.PoolHistoryEntry{
		Seq: row.Seq, Time: row.Time, Kind: row.Kind, Actor: cmp.Or(row.ActorName, row.Actor),
	}
	for _, d := range decisions {
		o, record := d.Outcome, d.Outcome.GetPool().GetPool()
		isOwn := record.GetId() == pool.ID
		if isOwn {
			change.add(&fsmpb.Outcome{Before: o.Before, After: o.After, Result: o.Result})
			change.Created = o.Before == nil && record.Revision == row.Seq && record.CreatedMs == entry.WallMs &&
				(d.Body == nil || d.Body.GetPutPool().GetCreate()) // the items of a batch have no bodies
		} else {
			change.addIndirect(pool, o, entry.WallMs)
		}
		if o.Before.GetPool().GetPool() != nil && (isOwn || row.Kind == "move_seats") {
			change.undone = append(change.undone, o)
		}
	}
	change.Undoable = len(change.undone) > 0
	return change, nil
}

func (c *Change) add(o *fsmpb.Outcome) { c.Changes = append(c.Changes, convert.AuditChanges("", o)...) }

// addIndirect adds what a contract or a restore has done to a pool.
func (c *Change) addIndirect(pool *pools.Pool, o *fsmpb.Outcome, atMs int64) {
	for _, x := range o.Followed {
		if x.Pool.GetName() == pool.Name && atMs >= pool.CreatedMs {
			c.Created = x.FormerSize == 0 && atMs == pool.CreatedMs
			c.add(difference(&fsmpb.Pool{Size: x.FormerSize}, &fsmpb.Pool{Size: x.Pool.Size}))
		}
	}
	for _, x := range o.GetRestored().GetObjects() {
		if x.List == fsm.PoolList && x.Name == pool.Name {
			c.add(&fsmpb.Outcome{Before: x.Before, After: x.After})
		}
	}
}

// difference returns an outcome that has changed one definition into another.
func difference(before, after *fsmpb.Pool) *fsmpb.Outcome {
	version := func(pool *fsmpb.Pool) *fsmpb.Version {
		return &fsmpb.Version{Kind: &fsmpb.Version_Pool{Pool: &fsmpb.PoolRecord{Pool: pool}}}
	}
	return &fsmpb.Outcome{Before: version(before), After: version(after)}
}

// DefinesPools reports whether an entry is of a command that stores the definitions of pools.
func DefinesPools(entry *trail.Write) bool {
	return slices.Contains([]string{"put_pool", "put_pools", "move_seats", "report_fault"}, entry.KindName())
}

// MayBeOvertaken returns the problem for undoing the latest change, if the history may lack a later one.
func MayBeOvertaken(pool string, latest Change) error {
	return problems.Newf(apiv1.CodeNotUndoable, "Pool %s may have changed since change %d in a way that its history "+
		"doesn't show, such as by a contract, a block or a rename.", pool, latest.Seq).
		WithNext(fmt.Sprintf("If you mean that change, run `licet pool update %s --undo %d`.", pool, latest.Seq))
}

// fixedKinds names the changes that can't be undone, other than a pool's creation.
var fixedKinds = map[string]string{
	"activate_pool": "an activation or a deactivation", "restore_backup": "the restore of a backup",
	"plan_maintenance": "a change of its planned maintenance",
}

// Undo returns the definitions that take back a change, which is empty if the history has no such entry. The errors are
// problems for the caller.
func Undo(v *fsm.View, caller roles.Principal, pool string, change Change) (*apiv1.PoolUndo, error) {
	next := "`licet pool show " + pool + " --history` lists the changes."
	if change.Seq == 0 {
		return nil, problems.Newf(apiv1.CodeNotUndoable, "Pool %s has no such change of its settings.", pool).
			WithNext(next)
	}
	if !change.Undoable {
		what := cmp.Or(fixedKinds[change.Kind], "a change of the seats that its contracts give it")
		if change.Created {
			what = "its creation"
		}
		return nil, problems.Newf(apiv1.CodeNotUndoable, "Change %d of pool %s is %s, which can't be undone.",
			change.Seq, pool, what).WithNext("To undo an earlier change, give its number. " + next)
	}

	undo := &apiv1.PoolUndo{Entry: change.Seq}
	for _, outcome := range change.undone {
		if err := addUndonePool(v, caller, undo, outcome); err != nil {
			return nil, err
		}
	}
	if len(undo.Changes) == 0 {
		return nil, problems.Newf(apiv1.CodeNotUndoable, "Change %d of pool %s is already undone.",
			undo.Entry, pool).WithNext("You don't have to do anything.")
	}
	return undo, nil
}

// addUndonePool adds the definition that reverses an outcome.
func addUndonePool(v *fsm.View, caller roles.Principal, undo *apiv1.PoolUndo, o *fsmpb.Outcome) error {
	record := o.GetPool().GetPool()
	pool := v.PoolDefinition(record.Pool.Name)
	if pool == nil || pool.ID != record.Id || !v.CoversPool(caller, pool.Name) {
		return problems.Newf(apiv1.CodeNotUndoable,
			"Change %d also changed a pool that was deleted, or that you can't manage.", undo.Entry)
	}

	// People may have been renamed since (rule R10).
	names := v.NameUpdaterSince(undo.Entry)
	withPresentNames := func(version *fsmpb.Pool) *fsmpb.Pool {
		version = proto.CloneOf(cmp.Or(version, new(fsmpb.Pool)))
		version.Name = pool.Name
		return names.UpdatePool(v.CustomerOf(pool.Contract), version)
	}
	before, after := withPresentNames(o.Before.GetPool().GetPool()), withPresentNames(o.After.GetPool().GetPool())
	undone, conflicts := subject.Undo(pool.Pool, before, after)
	if len(conflicts) > 0 {
		fields := strings.Join(conflicts, ", ")
		return problems.Newf(apiv1.CodeNotUndoable,
			"A later change of pool %s has set these settings again: %s.",
			pool.Name, fields).WithFact("fields", apiv1.Text(fields)).
			WithNext("Undo the later change first, or change the pool's settings by hand.")
	}

	prefix := fsm.PoolList + "." + pool.Name + "."
	undo.Changes = append(undo.Changes, convert.AuditChanges(prefix, difference(pool.Pool, undone))...)
	item := apiv1.PoolBatchItem{Definition: replacementOf(pool, undone), Revision: pool.Revision}
	undo.Pools = append(undo.Pools, item)
	return nil
}

// replacementOf returns the request that gives a pool exactly a definition. It spells out the empty fields that would
// otherwise keep their present values.
func replacementOf(pool *pools.Pool, next *fsmpb.Pool) apiv1.PoolDefinition {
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
