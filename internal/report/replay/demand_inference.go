package replay

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// Replaying a pool's requests needs facts that its events don't state, such as how a product is licensed, and whether a
// user is really a compute farm. This file infers them from the checkouts.

// productTerms is what a product's events have shown about its license terms.
type productTerms struct {
	model signed.Model
	terms signed.Terms
	// unitsPerSeat is the value that the audit trail last recorded.
	unitsPerSeat uint64
}

// learnFromCheckout records what an event's checkout shows about the pool (usesNamedSeatsOrPriority and
// contractsExhaustedMs), and about its product's cost and license model. It returns what is now known about the
// product.
func (d *Demand) learnFromCheckout(event *events.Event) *productTerms {
	product := d.termsByProduct[event.Product]
	if product == nil {
		product = &productTerms{model: signed.Floating}
		d.termsByProduct[event.Product] = product
	}
	if event.Checkout.Seat != "" || event.Checkout.HeadStart > 0 {
		d.usesNamedSeatsOrPriority = true
	}
	if event.Reason == refusals.QuantityReached && d.includesProduct(event.Product) {
		d.contractsExhaustedMs = event.At.UnixMilli()
	}
	product.unitsPerSeat = cmp.Or(event.UnitsPerSeat, product.unitsPerSeat)
	product.inferLicenseModel(event)
	return product
}

// inferLicenseModel updates the guess of how a product is licensed. The first guess is floating seats. The other models
// license projects: Mono allows one connection to a project, and Team several.
func (p *productTerms) inferLicenseModel(event *events.Event) {
	if event.Reason == refusals.ProjectBusy {
		p.model = signed.Mono // no other model causes this denial
		return
	}
	// A checkout for a project was valid if it succeeded, or failed only because of the seats in use.
	acceptsProjects := event.Checkout.Project != "" && dependsOnUsage(event.Reason)
	if acceptsProjects && p.model == signed.Floating {
		p.model = signed.Team // until a denial shows that it is Mono
	}
}

// queueHosts has the hosts from which one user has asked to queue on one day.
type queueHosts struct {
	day   int64
	hosts []string
}

// isFarm reports whether the user queues from so many hosts that they are probably a compute farm. q may be nil.
func (q *queueHosts) isFarm() bool { return q != nil && len(q.hosts) >= minFarmHosts }

// noteQueueHost counts the hosts from which a user queues on one day, to recognise compute farms.
func (d *Demand) noteQueueHost(event *events.Event) {
	if !event.Checkout.Queue || event.Checkout.Job != "" || d.queueHosts[event.Checkout.User].isFarm() {
		return
	}
	user := d.queueHosts[event.Checkout.User]
	today := event.At.UnixMilli() / calc.Day.Milliseconds()
	if user == nil || user.day != today {
		user = &queueHosts{day: today}
		d.queueHosts[event.Checkout.User] = user
	}
	if !slices.Contains(user.hosts, event.Host) {
		user.hosts = append(user.hosts, event.Host)
	}
}
