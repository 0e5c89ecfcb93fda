package console

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// ownSeats returns the seats of a resource pool, with their leases.
func (v *visit) ownSeats(d apiv1.PoolDefinition) ([]noun.Resource, error) {
	var leases []apiv1.Lease
	for page := (client.LeasePage{Pool: d.Name, Limit: seats.MaxListedSeats}); ; {
		a, err := v.api.Leases(v.ctx, page, local)
		if err != nil {
			return nil, err
		}
		leases = append(leases, a.Value.Leases...)
		page.After = a.Value.Next
		if page.After == 0 {
			return noun.ResourcesOf(d, leases), nil
		}
	}
}

// ownSeatTable shows which job has each of a pool's resources, and which are out of service (rules V6, V7).
func (v *visit) ownSeatTable(p *page, pool apiv1.Pool) {
	d := pool.Definition
	if !noun.HasResources(pool) || d.Size > seats.MaxListedSeats {
		return
	}
	s := p.table("Resources", "", noun.ResourceColumns.Titles("")...)
	list(v, s, "own", pageRows, func(after uint64, limit int) (next uint64, err error) {
		all, err := v.ownSeats(d)
		all = slices.DeleteFunc(all, func(x noun.Resource) bool { return uint64(x.Number) <= after })
		if len(all) > limit {
			all = all[:limit]
			next = uint64(all[limit-1].Number)
		}
		for _, x := range all {
			change := link{Text: "Take out of service", To: address("pools", d.Name, "disable-seat"), Of: "seat " + x.Title()}
			if x.Reason() != "" {
				change.Text = "Return to service"
				change.To = address("pools", d.Name, "enable-seat")
			}
			change.To += asking("seat", fmt.Sprint(x.Number))
			links := v.offer(roles.MayManagePools, change)
			if x.Removed {
				links = nil
			}
			v.add(s, noun.ResourceColumns.Values(x, links))
		}
		return next, err
	})
}

// serviceForm is a form that gives the seat in the query a reason to be out of service, or an empty one.
func (v *visit) serviceForm(title, verb string, reason *string) (f *form, seat noun.Resource, err error) {
	x, err := v.pool()
	if err != nil {
		return nil, seat, err
	}
	d := &x.Definition
	all, err := v.ownSeats(*d)
	if err != nil {
		return nil, seat, err
	}
	i := slices.IndexFunc(all, func(x noun.Resource) bool { return x.HasNameOrNumber(v.query.Get("seat")) })
	if i < 0 || !noun.HasResources(*x) {
		return nil, seat, &client.Error{
			Code:   apiv1.CodeSeatNotFound,
			Status: http.StatusNotFound,
			Detail: "Pool " + d.Name + " has no such seat.",
			Next:   "The pool's page shows its seats.",
		}
	}
	d.Seats = noun.DefinedResources(*d)
	d.Seats[i].OutOfService = reason
	f = &form{Title: fmt.Sprintf(title, all[i].Title()), Back: address("pools", d.Name), atOnce: true}
	f = v.replacing(f, x, func() error { return nil })
	f.Verb = verb
	return f, all[i], nil
}

func enableSeat(v *visit) (*form, error) {
	f, seat, err := v.serviceForm("Return seat %s to service?", "Return to service", new(""))
	if err == nil {
		f.Lead = humanize.JoinNonEmpty(": ", "The seat was taken out of service", seat.Reason())
	}
	return f, err
}

func disableSeat(v *visit) (*form, error) {
	reason := ""
	f, seat, err := v.serviceForm("Take seat %s out of service?", "Take out of service", &reason)
	if err != nil {
		return nil, err
	}
	f.Lead = "Nobody can check out this seat until you return it to service."
	if seat.Lease.ID != 0 {
		f.Lead += " The job of " + seat.Lease.User + " is allowed to finish. " +
			"To stop the job now, revoke its seat afterwards."
	}
	f.line("reason", "Reason", &reason).required().
		hint("The reason is shown in lists, and to anybody who requests this seat.")
	return f, nil
}
