package api

import (
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// obstacles are the classes of denial, besides a lack of seats, that a person can't avoid by changing their request.
const obstacles = refusals.NotNow | refusals.NotYet | refusals.NotForYou | refusals.NotAnyMore

func (s *service) listDenials(c *call) (*answer, error) {
	pool := c.query.Text("pool", signed.CheckName)
	onlyUnserved := c.query.Bool("unserved")
	limit := c.query.PageSize()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	x := s.visibilityOf(c, v)
	nowMs := s.Node.Wall().UnixMilli()
	out := apiv1.DenialList{Denials: []apiv1.Denial{}, Unavailable: !v.Follows(rules.DenialsAreListed)}
	people := deniedPeople{map[[2]string]bool{}, map[[2]string]bool{}}
	for _, d := range v.RecentDenials(nowMs) {
		if pool != "" && d.Pool != pool || !x.seesDenial(d) {
			continue
		}
		if unserved := people.add(d, v.IsHosted(d.Customer), nowMs); onlyUnserved && !unserved {
			continue
		}
		out.Total++
		if len(out.Denials) < limit {
			out.Denials = append(out.Denials, x.denialOf(d))
		}
	}
	out.PeopleUnserved = uint64(len(people.unserved))
	out.PeopleLockedOut = uint64(len(people.lockedOut))
	if out.Total > 0 {
		s.noteRows(c, false)
	}
	return ok(out), nil
}

// deniedPeople collects people by their hosted customer and their name.
type deniedPeople struct{ unserved, lockedOut map[[2]string]bool }

// add counts the person of an entry, and reports whether the entry still needs attention.
func (p deniedPeople) add(d *seats.Denial, hosted bool, nowMs int64) bool {
	code := refusals.Code(d.Refusal.GetCode())
	unavoidable := code.Is(obstacles) || d.LacksSeats()
	recent := nowMs-d.LastMs < base.HourMs
	if d.ServedMs != 0 || d.Queued || code == refusals.PersonBlocked || !recent && !unavoidable {
		return false
	}
	person := [2]string{"", d.Person()}
	if hosted {
		person[0] = d.Customer
	}
	p.unserved[person] = true
	if recent && unavoidable {
		p.lockedOut[person] = true
	}
	return true
}

// seesDenial reports whether an entry of the caller's view is in their scope. One without a pool belongs to no site.
func (x *visibility) seesDenial(d *seats.Denial) bool {
	if d.Pool == "" {
		scope := x.call.principal.Scope
		return scope.Site == "" && (scope.Customer == "" || scope.Customer == d.Customer)
	}
	return x.covers(d.Pool) && !x.predates(d.Pool, d.LastMs)
}

func (x *visibility) denialOf(d *seats.Denial) apiv1.Denial {
	out := apiv1.Denial{
		Product: d.Product, Pool: d.Pool, Code: d.Refusal.GetCode(), Times: d.Times,
		First: time.UnixMilli(d.FirstMs).UTC(), Last: time.UnixMilli(d.LastMs).UTC(),
		Served: convert.OptionalTime(d.ServedMs), Queued: d.Queued,
	}
	// The list covers one day, so no other value of the setting hides a name (rule R5).
	if x.view.Settings().PseudonymDays == 0 && !x.may(roles.MayRead) && !x.isSelf(d.User) {
		return out
	}
	out.User, out.Client = d.User, d.Client
	// A monitored server's log gives only the code.
	if len(d.Refusal.GetFacts()) > 0 {
		p := problems.FromRefusal(d.Refusal)
		out.Detail = p.Detail
		out.Facts = p.Facts
	}
	return out
}
