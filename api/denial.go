package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/usage"
	"github.com/licet/licet/internal/input/names"
)

// unavoidableDenials are the classes of denial, besides a lack of seats, that no change of the request avoids.
const unavoidableDenials = refusals.NotNow | refusals.NotYet | refusals.NotForYou | refusals.NotAnyMore

// listDenials lists who was denied a seat in the last 24 hours, newest first (rule K16).
func (s *service) listDenials(c *call) (any, error) {
	pool := c.query.Name("pool")
	user := names.Key(c.query.Text("user", request.CheckPerson))
	onlyUnserved := c.query.Bool("unserved")
	const maxLimit, defaultLimit = 10_000, 100 // the list has no pages, so one response can have all entries
	limit := c.query.Number("limit", 1, maxLimit, defaultLimit)
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	viewer := s.visibilityOf(c, v)
	nowMs := s.nowMs()
	out := apiv1.DenialList{Denials: []apiv1.Denial{}}
	type personKey struct{ customer, name, host string } // only a hosted customer's people have a customer
	unservedPeople, lockedOutPeople := map[personKey]bool{}, map[personKey]bool{}
	hasSeat := v.HolderFinder()
	for _, denial := range viewer.denialsOf(v, pool, user, nowMs) {
		isHolder := denial.ServedMs == 0 && hasSeat(denial)
		unserved := !isHolder && denialNeedsAttention(denial, nowMs)
		if unserved {
			person := personKey{name: v.DomainIn(denial.Pool).Key(denial.Person()), host: denial.Machine}
			if v.IsHosted(denial.Customer) {
				person.customer = denial.Customer
			}
			unservedPeople[person] = true
			if deniedInLastHour(denial, nowMs) && isUnavoidableDenial(denial) {
				lockedOutPeople[person] = true
			}
		}
		if onlyUnserved && !unserved {
			continue
		}
		out.Total++
		if out.Total <= limit {
			out.Denials = append(out.Denials, viewer.convertDenial(denial, isHolder))
		}
	}
	out.PeopleUnserved = uint64(len(unservedPeople))
	out.PeopleLockedOut = uint64(len(lockedOutPeople))
	if out.Total > 0 { // the list can reveal names, so reading it counts as reading the audit trail
		s.recordTrailAccess(c)
	}
	return out, nil
}

// denialsOf returns the recent denials that the caller may see. An empty pool or user matches all.
func (v *visibility) denialsOf(view *fsm.View, pool, user string, nowMs int64) (list []*usage.Denial) {
	for _, denial := range view.RecentDenials(nowMs) {
		if (pool == "" || denial.Pool == pool) && v.seesDenial(denial) && v.findsDenial(user, denial) {
			list = append(list, denial)
		}
	}
	return list
}

// denialNeedsAttention reports whether a denied person counts as unserved. They don't if they have since got a seat
// or joined a queue, or if an administrator has blocked them. A denial that they could avoid counts for only an hour.
func denialNeedsAttention(denial *usage.Denial, nowMs int64) bool {
	blocked := refusals.Code(denial.Refusal.GetCode()) == refusals.PersonBlocked
	if denial.ServedMs != 0 || denial.Queued || blocked {
		return false
	}
	return deniedInLastHour(denial, nowMs) || isUnavoidableDenial(denial)
}

func deniedInLastHour(denial *usage.Denial, nowMs int64) bool {
	return nowMs-denial.LastMs < base.HourMs
}

func isUnavoidableDenial(denial *usage.Denial) bool {
	return refusals.Code(denial.Refusal.GetCode()).Is(unavoidableDenials) || denial.LacksSeats()
}

// seesDenial reports whether a denial is in the caller's scope. A denial without a pool belongs to no site.
func (v *visibility) seesDenial(d *usage.Denial) bool {
	if d.Pool == "" {
		scope := v.call.principal.Scope
		return scope.Site == "" && (scope.Customer == "" || scope.Customer == d.Customer)
	}
	return v.coversPool(d.Pool) && !v.predatesPool(d.Pool, d.LastMs)
}

// seesDeniedUser follows rule R5. The list covers only one day, so only a PseudonymDays of 0 hides any names.
func (v *visibility) seesDeniedUser(d *usage.Denial) bool {
	return v.view.Settings().PseudonymDays != 0 || v.hasRight(roles.MayRead) || v.isCallerIn(d.Pool, d.User)
}

// findsDenial applies the optional filter by user, which must not reveal a hidden name.
func (v *visibility) findsDenial(user string, d *usage.Denial) bool {
	domain := v.view.DomainIn(d.Pool)
	return user == "" || v.seesDeniedUser(d) &&
		(v.view.IsPersonIn(d.Pool, d.User, user) || domain.Parse(user).Finds(domain.Parse(d.User)))
}

// convertDenial converts a denial for the API. It leaves out the person if the caller may not see names.
func (v *visibility) convertDenial(denial *usage.Denial, hasSeat bool) apiv1.Denial {
	out := apiv1.Denial{
		Product: denial.Product,
		Pool:    denial.Pool,
		Code:    denial.Refusal.GetCode(),
		Times:   denial.Times,
		First:   convert.Time(denial.FirstMs),
		Last:    convert.Time(denial.LastMs),
		Served:  convert.OptionalTime(denial.ServedMs),
		Queued:  denial.Queued,
		HasSeat: hasSeat,
	}
	if !v.seesDeniedUser(denial) {
		return out
	}
	out.User, out.Client, out.Customer = denial.User, denial.Client, v.shownCustomer(denial.Customer)
	// A monitored server's log gives only the code.
	if len(denial.Refusal.GetFacts()) > 0 {
		p := problems.FromRefusal(denial.Refusal)
		out.Detail = p.Detail
		out.Facts = p.Facts
	}
	return out
}
