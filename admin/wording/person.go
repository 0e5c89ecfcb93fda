package wording

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// Person describes the situation of one person, to the help desk or to that person.
type Person struct {
	*Narrator
	apiv1.PersonSummary
	// ViewingSelf is true if the reader is that person.
	ViewingSelf bool
}

// Diagnosis is a person's problem in words, with its cause, so that the console can link to a remedy.
type Diagnosis struct {
	ui.Callout
	// Pool would deny a checkout now, for the reason in Code. It is empty for other problems.
	Pool string
	Code apiv1.Code
	// Waiting is the named user who waits for a license, or nil.
	Waiting *apiv1.PersonAccount
}

// Address chooses between the words for the person themselves and those for somebody else who views their page.
func (p *Person) Address(self, other string) string {
	if p.ViewingSelf {
		return self
	}
	return other
}

// Diagnose returns the problem that the person is most likely calling the help desk about, or nil if there is none. If
// the user asked about a product, it describes the person's chance instead: the API's prediction of whether a checkout
// would succeed now.
func (p *Person) Diagnose(askedAboutProduct bool) *Diagnosis {
	if askedAboutProduct && len(p.Chances) > 0 {
		return p.describePrediction(p.Chances[0])
	}
	if p.BlockedAs != "" {
		return &Diagnosis{
			Level: "fail",
			Title: "An administrator has blocked " + p.BlockedAs + ".",
			Text:  "They can't check out seats, log in as a named user, or sign in to licet.",
		}
	}
	if len(p.Tickets) > 0 {
		return p.describeWaiting(p.Tickets[0])
	}
	if event, found := ui.Find(p.Events, p.isUnresolved); found {
		return p.describeDenialOrLoss(event)
	}
	waitsForLicense := func(a apiv1.PersonAccount) bool { return a.Account.Reason == "limit" }
	if account, found := ui.Find(p.Accounts, waitsForLicense); found {
		return p.describeFullArea(account)
	}
	if len(p.SimilarNames) > 0 {
		return &Diagnosis{
			Title: "No program has asked for a seat as " + p.Name + ", but some have as " +
				humanize.AbbreviateList(p.SimilarNames) + ".",
			Text: "Look that name up. Without a login domain, licet can't tell whether it is the same person's.",
		}
	}
	if len(p.Leases)+len(p.Events)+len(p.Accounts)+len(p.Groups) == 0 && p.BlockedFrom == nil && !p.ViewingSelf {
		return &Diagnosis{
			Title: "No seat, named user or group that you have access to has this name.",
			Text: "Programs may use a login instead of an e-mail address, so try that too. " +
				"A counted product lists its users on its own page, and in `licet report usage --uses --by user`.",
		}
	}
	return nil
}

// describePrediction says whether a checkout would succeed now, and why.
func (p *Person) describePrediction(chance apiv1.PersonChance) *Diagnosis {
	who := p.Address("you", p.Name)
	diagnosis := &Diagnosis{Level: "ok", Text: p.ExplainPrediction(chance)}
	diagnosis.Title = "Yes, " + who + " would get a seat of " + chance.Product + "."
	if !chance.Granted {
		diagnosis.Level = "fail"
		diagnosis.Title = "No, " + who + " wouldn't get a seat of " + chance.Product + "."
		diagnosis.Pool, diagnosis.Code = chance.Pool, chance.Code
	}
	return diagnosis
}

// isUnresolved reports whether an event of the last week left the person without a seat, and they
// have not had one of that product since.
func (p *Person) isUnresolved(event apiv1.PersonEvent) bool {
	cause := event.Seat.Cause
	takenAway := cause == "revoked" || cause == "idle" || cause == "pool_ended"
	lost := strings.HasPrefix(event.Seat.Event, "lease_") && takenAway
	leftWithoutSeat := lost || event.Seat.Event == "refused"
	if !leftWithoutSeat || time.Since(event.Time) >= 7*24*time.Hour {
		return false
	}
	return !slices.ContainsFunc(p.Events, func(later apiv1.PersonEvent) bool {
		return later.Row > event.Row && later.Seat.Product == event.Seat.Product && later.Seat.Event == "lease_began"
	})
}

func (p *Person) predictionFor(product string) (chance apiv1.PersonChance, known bool) {
	return ui.Find(p.Chances, func(c apiv1.PersonChance) bool { return c.Product == product })
}

func (p *Person) describeWaiting(ticket apiv1.Ticket) *Diagnosis {
	if ticket.State == apiv1.TicketStateOffered {
		return &Diagnosis{
			Level: "ok",
			Title: "A seat of " + ticket.Product + " is on offer.",
			Text:  "The program on " + ticket.Client + " can claim it until " + p.FormatTime(ticket.Ends) + ".",
		}
	}
	place := cmp.Or(ticket.ProductPosition, ticket.Position)
	position := "number " + humanize.FormatUint(place)
	if words := []string{"next", "first", "second", "third"}; place < uint64(len(words)) {
		position = words[place]
	}
	title := p.Address("You are", p.Name+" is") + " waiting for " + ticket.Product + ", " + position + " in the queue."
	diagnosis := &Diagnosis{Level: "warn", Title: title}
	chance, known := p.predictionFor(ticket.Product)
	if known && !chance.Granted {
		diagnosis.Text = p.ExplainPrediction(chance)
	}
	if ticket.EstimatedWait > 0 {
		wait := time.Duration(min(ticket.EstimatedWait, math.MaxInt32)) * time.Second
		estimate := "The estimated wait is " + humanize.FormatElapsed(wait) + "."
		diagnosis.Text = humanize.JoinNonEmpty(" ", diagnosis.Text, estimate)
	}
	diagnosis.Pool, diagnosis.Code = ticket.Pool, apiv1.CodePoolFull
	return diagnosis
}

// describeDenialOrLoss reports a denial or a lost seat, and whether it would work now.
func (p *Person) describeDenialOrLoss(event apiv1.PersonEvent) *Diagnosis {
	diagnosis := &Diagnosis{Level: "fail"}
	when := " on " + p.FormatTime(event.Time) + "."
	if event.Seat.Event == "refused" {
		if event.Times > 1 {
			when = " " + humanize.Plural(event.Times, "time") + ", most recently" + when
		}
		diagnosis.Title = p.Address("You were", p.Name+" was") + " denied " + event.Seat.Product + when
		denial := Denial{Code: apiv1.Code(event.Seat.Cause), Detail: event.Detail, Facts: event.Facts}
		diagnosis.Text = ExplainDenial(p, denial)
	} else {
		diagnosis.Title = p.Address("You", p.Name) + " lost a seat of " + event.Seat.Product + when
		diagnosis.Text = p.DescribeSeatEvent(event, ui.PlainPhrase(event.By), p.ViewingSelf).String()
	}
	switch chance, known := p.predictionFor(event.Seat.Product); {
	case known && chance.Granted:
		diagnosis.Level = "ok"
		diagnosis.Text += " A checkout would succeed now."
	case known:
		diagnosis.Text += " A checkout would still be denied now."
		diagnosis.Pool, diagnosis.Code = chance.Pool, chance.Code
	}
	return diagnosis
}

// describeFullArea reports that a named user is waiting, because their area (class of users) has no free license.
func (p *Person) describeFullArea(account apiv1.PersonAccount) *Diagnosis {
	return &Diagnosis{
		Level:   "warn",
		Title:   p.Address("You", p.Name) + " can't log in to " + account.Instance + ".",
		Text:    "All named-user licenses in area " + account.Account.Area + " are in use.",
		Waiting: &account,
	}
}

// ExplainPrediction says why a checkout would be denied, or which pool would grant it.
func (p *Person) ExplainPrediction(chance apiv1.PersonChance) string {
	switch {
	case chance.Granted:
		return "Pool " + chance.Pool + " has a free seat."
	case chance.Pool == "":
		return "No pool that you " + p.Address("may use", "manage") + " has this product."
	}
	denial := Denial{Code: chance.Code, Detail: chance.Detail, Facts: chance.Facts}
	text := PredictDenial(p, denial)
	if chance.OtherPool != "" {
		text += " Pool " + chance.OtherPool + " has a free seat, but the program doesn't use that pool."
	}
	return text
}

// CountSeats says how many seats a person has. If sessions may share seats, it counts sessions, because a lease
// doesn't say which others share its seat.
func CountSeats(leases []apiv1.Lease) string {
	var seats uint64
	for _, lease := range leases {
		seats += max(lease.Count, 1)
	}
	mayShareSeat := func(l apiv1.Lease) bool { return l.Seat != "" }
	switch {
	case seats == 0:
		return "no seats"
	case len(leases) > 1 && slices.ContainsFunc(leases, mayShareSeat):
		return humanize.Plural(len(leases), "session")
	}
	return humanize.Plural(seats, "seat")
}
