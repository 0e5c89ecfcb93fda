package api

import (
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/input/names"
)

// visibility decides what a caller may see of people (rule R6). The search and a person's summary share
// it.
type visibility struct {
	*service
	call *call
	view *fsm.View
	// self is the caller's own name, if the caller is a person. seesOthers is true if the caller may
	// list the seats of others.
	self       string
	seesOthers bool
}

func (s *service) visibilityOf(c *call, v *fsm.View) *visibility {
	x := &visibility{service: s, call: c, view: v, self: names.Key(c.person())}
	x.seesOthers = x.may(roles.MayListSeats)
	return x
}

func (x *visibility) may(right roles.Right) bool { return x.call.principal.WhyNot(right) == "" }

func (x *visibility) isSelf(user string) bool { return x.self != "" && names.Key(user) == x.self }

// covers reports whether a pool belongs to the caller's site and customer. A pool that doesn't exist is
// covered only for callers who are limited to neither.
func (x *visibility) covers(pool string) bool {
	p := x.call.principal
	return p.Scope.Site+p.Scope.Customer == "" || x.view.CoversPool(p, pool)
}

// seesSeats reports whether the caller sees their own seats in a pool, or those of others. The pool
// is empty for a request that found none.
func (x *visibility) seesSeats(own bool, pool string) bool {
	switch {
	case x.seesOthers && x.covers(pool):
		return true
	case !own:
		return false
	case pool == "":
		return x.call.ownsEverywhere(x.view)
	}
	return x.call.ownsIn(x.view, pool)
}

// predates reports whether something happened in an earlier pool of the same name. That may have been another
// owner's, so it is not for a caller with a site or customer (rule M2).
func (x *visibility) predates(pool string, ms int64) bool {
	if scope := x.call.principal.Scope; scope.Site == "" && scope.Customer == "" {
		return false
	}
	p := x.view.PoolDefinition(pool)
	return p != nil && ms < p.CreatedMs
}

func (x *visibility) seesInstance(serial uint64) bool {
	return x.view.MayReach(x.call.principal, fsm.Reach{Right: roles.MayReadInstance, Instance: serial})
}

// since returns how far back the caller may see their own history, or that of others. Where reports use
// pseudonyms, the history of others is only for callers who may read the audit trail (rule R5).
func (x *visibility) since(own bool) time.Time {
	const day = 24 * time.Hour
	reach := auditindex.RecentPeriod
	if days := x.view.Settings().PseudonymDays; !own && !x.may(roles.MayRead) && days != base.ForEver {
		reach = min(reach, time.Duration(days)*day) //nolint:gosec // G115: the setting is at most ForEver
	}
	return x.Node.Wall().Add(-reach).UTC().Truncate(time.Millisecond)
}
