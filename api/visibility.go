package api

import (
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/input/names"
)

// visibility decides what a caller may see of people (rule R6). The search and a person's summary share it.
type visibility struct {
	*service
	call *call
	view *fsm.View
	// callerName is empty unless the caller is a person.
	callerName      string
	seesOtherPeople bool
}

func (s *service) visibilityOf(c *call, v *fsm.View) *visibility {
	viewer := &visibility{service: s, call: c, view: v, callerName: names.Key(c.personName())}
	viewer.seesOtherPeople = viewer.hasRight(roles.MayListSeats)
	return viewer
}

func (v *visibility) hasRight(right roles.Right) bool { return hasRight(v.call.principal, right) }

func (v *visibility) isCallerName(user string) bool {
	return v.callerName != "" && names.Key(user) == v.callerName
}

// coversPool reports whether a pool belongs to the caller's site and customer. A pool that doesn't exist is
// covered only for callers who are limited to neither.
func (v *visibility) coversPool(pool string) bool {
	p := v.call.principal
	unscoped := p.Scope.Site == "" && p.Scope.Customer == ""
	return unscoped || v.view.CoversPool(p, pool)
}

// seesSeats reports whether the caller may see seats in a pool: their own if own is set, and otherwise other
// people's. The pool is empty for a checkout that found none.
func (v *visibility) seesSeats(own bool, pool string) bool {
	switch {
	case v.seesOtherPeople && v.coversPool(pool):
		return true
	case !own:
		return false
	case pool == "":
		return v.call.hasClusterWideName(v.view)
	}
	return v.call.mayManageOwnSeatsIn(v.view, pool)
}

// predatesPool reports whether something happened in an earlier pool of the same name. That pool may have had
// another owner, so a caller who is limited to a site or customer must not see its history (rule M2).
func (v *visibility) predatesPool(pool string, ms int64) bool {
	if scope := v.call.principal.Scope; scope.Site == "" && scope.Customer == "" {
		return false
	}
	p := v.view.PoolDefinition(pool)
	return p != nil && ms < p.CreatedMs
}

func (v *visibility) seesInstance(serial uint64) bool {
	return v.view.MayRead(v.call.principal, fsm.ReadTarget{Right: roles.MayReadInstance, Instance: serial})
}

// historyStart returns how far back the caller may see their own history, or that of others. Where reports use
// pseudonyms, the history of others is only for callers who may read the audit trail (rule R5).
func (v *visibility) historyStart(own bool) time.Time {
	const day = 24 * time.Hour
	period := auditindex.RecentPeriod
	if days := v.view.Settings().PseudonymDays; !own && !v.hasRight(roles.MayRead) && days != base.ForEver {
		period = min(period, time.Duration(days)*day) //nolint:gosec // G115: the setting is at most ForEver
	}
	return v.Node.Wall().Add(-period).UTC().Truncate(time.Millisecond)
}
