package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// RisksOf returns the seats that an operator's command frees while their programs may still be running, if the command
// succeeds at wall time nowMs. It returns nil for a command that puts no seat at risk.
func (v *View) RisksOf(c *fsmpb.Command, body *fsmpb.Body, nowMs int64, isolated seats.Isolated) []seats.Risk {
	t := v.At(nowMs)
	switch k := body.Kind.(type) {
	case *fsmpb.Body_Revoke:
		if l, ok := t.LeaseTable.Get(k.Revoke.Lease); ok {
			return t.RisksOfRevoking([]*seats.Lease{l}, k.Revoke.Force, isolated)
		}
	case *fsmpb.Body_DeletePool:
		return t.RisksOfDeleting(k.DeletePool.Pool, isolated)
	case *fsmpb.Body_PutPool:
		return t.RisksOfExpiry(k.PutPool.GetPool().GetName(), k.PutPool.GetPool().GetValidUntilMs(), isolated)
	case *fsmpb.Body_BlockPerson:
		after := v.After(c, body, nowMs)
		goesOn := func(l *seats.Lease) bool {
			same, stored := after.LeaseTable.Get(l.ID)
			return stored && same.Withdrawn() == l.Withdrawn()
		}
		return t.RisksOfRevoking(slices.DeleteFunc(t.LeaseTable.Rows.Values(), goesOn), false, isolated)
	case *fsmpb.Body_DeclareDark:
		nodes := t.HomeNodesToMarkDown(k.DeclareDark.Site)
		return t.RisksOfDropping(func(node string) bool { return slices.Contains(nodes, node) })
	}
	return nil
}
