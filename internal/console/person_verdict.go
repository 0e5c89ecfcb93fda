package console

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/humanize"
)

// verdict returns the problem that the person is most likely calling about, or nil if there is none. If the
// visitor asked about a product, it returns the answer.
func (x *portrait) verdict(asked bool) *verdict {
	if asked && len(x.Chances) > 0 {
		c := x.Chances[0]
		who := x.Name
		if x.own {
			who = "you"
		}
		if c.Granted {
			return &verdict{Level: "ok", Title: "Yes, " + who + " would get a seat of " + c.Product + ".", Text: x.answer(c)}
		}
		return &verdict{
			Level:   "fail",
			Title:   "No, " + who + " wouldn't get a seat of " + c.Product + ".",
			Text:    x.answer(c),
			Actions: x.remedies(c.Pool, c.Code),
		}
	}
	if x.BlockedAs != "" {
		return &verdict{
			Level: "fail",
			Title: "An administrator has blocked " + x.BlockedAs + ".",
			Text:  "They can't check out seats, log in as a named user, or sign in to licet.",
		}
	}
	if len(x.Tickets) > 0 {
		return x.waiting(x.Tickets[0])
	}
	if i := slices.IndexFunc(x.Events, x.unresolved); i >= 0 {
		return x.setback(x.Events[i])
	}
	if i := slices.IndexFunc(x.Accounts, func(a apiv1.PersonAccount) bool { return a.Account.Reason == "limit" }); i >= 0 {
		return x.lockedOut(x.Accounts[i])
	}
	if len(x.Leases)+len(x.Events)+len(x.Accounts)+len(x.Groups) == 0 && !x.own {
		return &verdict{
			Title: "Nothing that you have access to has this name.",
			Text:  "Programs may use a login instead of an e-mail address. Try searching for part of the name.",
		}
	}
	return nil
}

// unresolved reports whether an event of the last week left the person without a seat, and they
// have not had one of that product since.
func (x *portrait) unresolved(e apiv1.PersonEvent) bool {
	takenAway := e.Seat.Cause == "revoked" || e.Seat.Cause == "idle" || e.Seat.Cause == "pool_ended"
	lost := strings.HasPrefix(e.Seat.Event, "lease_") && takenAway
	if !lost && e.Seat.Event != "refused" || x.now.Sub(e.Time) >= 7*day {
		return false
	}
	return !slices.ContainsFunc(x.Events, func(later apiv1.PersonEvent) bool {
		return later.Row > e.Row && later.Seat.Product == e.Seat.Product && later.Seat.Event == "lease_began"
	})
}

func (x *portrait) chanceOf(product string) (c apiv1.PersonChance, known bool) {
	i := slices.IndexFunc(x.Chances, func(c apiv1.PersonChance) bool { return c.Product == product })
	if i < 0 {
		return c, false
	}
	return x.Chances[i], true
}

func (x *portrait) waiting(t apiv1.Ticket) *verdict {
	if t.State == apiv1.TicketStateOffered {
		return &verdict{
			Level: "ok",
			Title: "A seat of " + t.Product + " is on offer.",
			Text:  "The program on " + t.Client + " can claim it until " + x.moment(t.Ends) + ".",
		}
	}
	subject := x.Name + " is"
	if x.own {
		subject = "You are"
	}
	out := &verdict{
		Level: "warn",
		Title: fmt.Sprint(subject,
			" waiting for ", t.Product, ", ", ordinal(t.Position), " in the queue."),
	}
	c, known := x.chanceOf(t.Product)
	if known && !c.Granted {
		out.Text = x.answer(c)
	}
	if t.EstimatedWait > 0 {
		wait := time.Duration(min(t.EstimatedWait, math.MaxInt32)) * time.Second
		out.Text = humanize.JoinNonEmpty(" ", out.Text, "The estimated wait is "+humanize.FormatElapsed(wait)+".")
	}
	out.Actions = x.remedies(t.Pool, apiv1.CodePoolFull)
	return out
}

func ordinal(n uint64) string {
	if words := []string{"next", "first", "second", "third"}; n < uint64(len(words)) {
		return words[n]
	}
	return "number " + humanize.FormatUint(n)
}

// setback reports a denial or a lost seat, and whether it would work now.
func (x *portrait) setback(e apiv1.PersonEvent) *verdict {
	subject := x.Name
	if x.own {
		subject = "You"
	}
	out := &verdict{
		Level: "fail",
		Title: subject + " lost a seat of " + e.Seat.Product + " on " + x.moment(e.Time) + ".",
	}
	out.Text = x.seatEvent(e, plainly(e.By), false).String()
	if e.Seat.Event == "refused" {
		times := ""
		if e.Times > 1 {
			times = " " + humanize.Plural(e.Times, "time") + ", most recently"
		}
		deniedSubject := x.Name + " was"
		if x.own {
			deniedSubject = "You were"
		}
		out.Title = deniedSubject + " denied " +
			e.Seat.Product + times + " on " + x.moment(e.Time) + "."
		out.Text = x.reason(refusal{apiv1.Code(e.Seat.Cause), e.Detail, e.Facts}, true)
	}
	switch c, known := x.chanceOf(e.Seat.Product); {
	case known && c.Granted:
		out.Level = "ok"
		out.Text += " A checkout would succeed now."
	case known:
		out.Text += " A checkout would still be denied now."
		out.Actions = x.remedies(c.Pool, c.Code)
	}
	return out
}

func (x *portrait) lockedOut(a apiv1.PersonAccount) *verdict {
	subject := x.Name
	if x.own {
		subject = "You"
	}
	out := &verdict{
		Level: "warn",
		Title: subject + " can't log in to " + a.Instance + ".",
		Text:  "All named-user licenses in area " + a.Account.Area + " are in use.",
	}
	if x.opens("/instances/{id}/admit") {
		out.Actions = []link{{
			Text: "Activate waiting users",
			To:   address("instances", a.Account.Serial, "admit") + asking("area", a.Account.Area),
		}}
	}
	return out
}

// remedies lead to where the cause of a denial can be seen or changed.
func (x *portrait) remedies(pool string, code apiv1.Code) []link {
	if pool == "" || code == apiv1.CodePoolNotFound || code == apiv1.CodePersonBlocked || !x.may(roles.MayListSeats) {
		return nil
	}
	to := x.thing("pool", pool).To
	switch {
	case refusals.Code(code).Is(refusals.SeeAccess):
		if to == "" {
			return nil
		}
		return []link{{Text: "View access rules", To: to + "/access"}}
	case refusals.Code(code).Is(refusals.SeeHolders):
		return []link{{Text: "View seats in use", To: cmp.Or(to, "/seats"+asking("pool", pool))}}
	}
	if to == "" {
		return nil
	}
	return []link{{Text: "View the pool", To: to}}
}
