package api

import (
	"strconv"

	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
)

// This file checks what an authenticated caller (the principal) may do. A principal's role gives it rights, such as
// reading pools. Its scope can limit those rights to certain objects, such as one pool or the seats of one user.
// Checking a scope needs a view, which is a snapshot of the cluster's state.

// authorise checks that the caller has the route's right. For a read by a scoped principal, it also
// sets c.scopeTarget, which is checked once there is a view.
func (s *service) authorise(c *call, rt *route) error {
	principal := c.principal
	// A personal route serves a person's own data, for which they need no right. If the route also names a right,
	// callers who are not people can use it with that right, which is checked below.
	onlyForPeople := rt.right == ""
	if rt.personal && (onlyForPeople || c.personName() != "") {
		return c.requirePerson()
	}
	if reason := principal.DenialReason(rt.right); reason != "" {
		denied := problems.Forbidden(principal, reason)
		if rt.right == roles.MayChangeVendorKeys {
			denied.Next = "Use a token with the role vendor. " +
				"An operator can create one with `licet token create NAME --role vendor`."
		}
		return denied
	}
	// A write needs no target, because authoriseCommand checks the scope against its command.
	readsOneObject := rt.kind == read && rt.scopeParam != ""
	if principal.Scoped() && readsOneObject {
		c.scopeTarget = c.scopeTargetInPath(rt)
	}
	return nil
}

// scopeTargetInPath returns the object that the request's path names, with the right that the route needs for it.
func (c *call) scopeTargetInPath(rt *route) *fsm.ReadTarget {
	target := fsm.ReadTarget{Right: rt.right}
	id := c.PathValue(rt.scopeParam)
	// An invalid number becomes 0, which is in nobody's scope. The handler reports the mistake.
	idAsNumber := func() uint64 {
		number, _ := strconv.ParseUint(id, 10, 64)
		return number
	}
	switch rt.scopeParam {
	case "pool":
		target.Pool = id
	case "id":
		target.Contract = id
	case "serial":
		target.Instance = idAsNumber()
	case "lease":
		target.Lease = idAsNumber()
	case "ticket":
		target.Ticket = idAsNumber()
	}
	return &target
}

// checkScope checks that the object named in the path is within the caller's scope.
func (c *call) checkScope(v *fsm.View) error {
	if c.scopeTarget == nil || v.MayRead(c.principal, *c.scopeTarget) {
		return nil
	}
	return problems.Forbidden(c.principal, "the object is outside the caller's scope")
}

// authoriseCommand checks that the caller may propose the command. If the command refers to something that
// this node has not seen yet, the check is left to the leader.
func (c *call) authoriseCommand(v *fsm.View, body *fsmpb.Body) error {
	verdict, reason := v.Authorise(c.principal, body)
	// A dry run is never proposed, so the leader can't check it.
	uncheckable := verdict == fsm.Undecided && c.dryRun
	if verdict == fsm.Denied || uncheckable {
		return problems.Forbidden(c.principal, reason)
	}
	return nil
}

// authoriseLocally is like authoriseCommand, with this node's own state. A node that is not ready
// doesn't forbid a checkout, because it may not know yet that the token was given access to the pool.
func (s *service) authoriseLocally(c *call, body *fsmpb.Body) error {
	err := c.authoriseCommand(s.Node.View(), body)
	if err != nil && body.GetCheckout() != nil {
		if notReady := s.Node.Ready(); notReady != nil {
			return notReady
		}
	}
	return err
}

func hasRight(p roles.Principal, right roles.Right) bool { return p.DenialReason(right) == "" }
