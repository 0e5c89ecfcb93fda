// Package support serves a vendor's support desk (rule M15). It ranks the matches of a search, and works out whether a
// hosted customer can work.
package support

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/humanize"
)

// maxDiagnosedProducts limits the products for which a diagnosis tries a checkout.
const maxDiagnosedProducts = 20

// retriedDenials are the classes of denial whose cause a diagnosis would meet again.
const retriedDenials = refusals.NotNow | refusals.NotYet | refusals.NotForYou | refusals.NotAnyMore

// Diagnosis completes the details of a customer, which must have their contracts, leases and denials.
type Diagnosis struct {
	*apiv1.CustomerDetails
	// View is limited to Customer.
	View     *fsm.View
	Customer *contracts.Customer
	// Actor is the caller, who may learn of the pools for which CoversPool is true.
	Actor      string
	CoversPool func(pool string) bool
	NowMs      int64

	// hasLicense is true once Run has found a license in force.
	hasLicense bool
}

// Condition sums up what Run has found, for a list of customers.
func (d *Diagnosis) Condition() string {
	switch {
	case d.CanWork && len(d.Problems) == 0:
		return apiv1.CustomerOK
	case d.CanWork:
		return apiv1.CustomerHasProblem
	case !d.hasLicense && d.Customer.State == contracts.Active:
		return apiv1.CustomerUnlicensed
	}
	return apiv1.CustomerBlocked
}

func (d *Diagnosis) addProblem(format string, args ...any) {
	d.Problems = append(d.Problems, fmt.Sprintf(format, args...))
}

// Run sets the summary, and lists all problems, so that the customer needn't write again after the first is solved.
// keys are the customer's client tokens, including revoked ones.
func (d *Diagnosis) Run(keys []*tokens.Token) {
	d.Problems = []string{}
	d.Summary = d.Customer.Name + " can't work now."
	switch d.Customer.State {
	case contracts.Suspended:
		d.addProblem("The customer has been suspended.")
		d.noteOfflineWork(nil)
		return
	case contracts.Removed:
		d.addProblem("The customer has been removed.")
		return
	}

	hasKey := d.checkKeys(keys)
	var usable, stuckHosts []string
	products := d.products()
	for _, product := range products {
		works, stuckHost := d.checkProduct(product)
		if works {
			usable = append(usable, product)
		}
		if stuckHost != "" {
			stuckHosts = append(stuckHosts, stuckHost)
		}
	}
	hasUsers := func(c *contracts.Contract) bool { return len(c.Users) > 0 && c.InForce(d.View.Now) }
	if slices.ContainsFunc(d.View.CustomerContracts(d.Customer.Customer), hasUsers) {
		d.hasLicense = true
		usable = append(usable, "their named-user licenses")
	} else if len(products) == 0 {
		d.addProblem("The customer has no license in force.")
	}

	switch {
	case len(usable) == 0:
	case !hasKey:
		d.noteOfflineWork(nil)
	case len(stuckHosts) > 0:
		d.Summary = d.Customer.Name + " can't work on " + humanize.AbbreviateList(convert.SortedSet(stuckHosts)) + "."
		d.noteOfflineWork(stuckHosts)
	default:
		d.CanWork, d.Summary = true, d.Customer.Name+" can use "+humanize.AbbreviateList(usable)+" now."
	}
}

// noteOfflineWork corrects the summary of a customer whom the cluster turns away, if they have borrowed seats on
// one of the given hosts. nil stands for all hosts.
func (d *Diagnosis) noteOfflineWork(among []string) {
	var hosts []string
	for _, l := range d.Leases {
		if l.Borrow && l.Ends.UnixMilli() > d.NowMs && (among == nil || slices.Contains(among, l.Client)) {
			hosts = append(hosts, l.Client+" until "+humanize.LastDay(l.Ends))
		}
	}
	if len(hosts) > 0 {
		d.Summary = d.Customer.Name + " works on " + humanize.AbbreviateList(convert.SortedSet(hosts)) +
			", but can't renew."
	}
}

// checkKeys reports whether the customer uses a valid key, or needs none.
func (d *Diagnosis) checkKeys(keys []*tokens.Token) bool {
	var lastValidUseMs int64 = -1
	var tried *tokens.Token
	for _, key := range keys {
		if key.IsValid(d.NowMs) {
			lastValidUseMs = max(lastValidUseMs, key.LastUsedMs)
		} else if key.LastUsedMs > key.EndMs() && (tried == nil || key.LastUsedMs > tried.LastUsedMs) {
			tried = key
		}
	}

	switch {
	case len(keys) > 0 && lastValidUseMs < 0:
		d.addProblem("All their keys have been revoked or have expired, so they need a new one.")
		return false
	case tried != nil && tried.LastUsedMs > lastValidUseMs:
		// A stranger may have a key that was revoked because it leaked, while the customer's new one is in use.
		d.addProblem("The last attempt was with key %d, which no longer works. They must enter a current key.",
			tried.ID)
		return lastValidUseMs > 0
	}
	return true
}

// products returns those that the customer has asked for recently, and then those in their contracts.
func (d *Diagnosis) products() (list []string) {
	add := func(name string) {
		if len(list) < maxDiagnosedProducts && !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	for _, denial := range d.Denials {
		add(denial.Product)
	}
	for _, c := range d.View.CustomerContracts(d.Customer.Customer) {
		isUnit := map[string]bool{} // programs don't ask for the units in which other products are priced
		for _, terms := range c.Doc.Terms {
			isUnit[terms.Uses] = true
		}
		for _, name := range c.ProductNames() {
			if !isUnit[name] {
				add(name)
			}
		}
	}
	return list
}

// checkProduct tries the last denied request for a product again, or else that of a holder. works is false if nobody
// can have the product. stuckHost is a host that would be denied again, and has no seat that it could renew.
func (d *Diagnosis) checkProduct(product string) (works bool, stuckHost string) {
	if !d.checkLicense(product) {
		return false, ""
	}
	d.hasLicense = true

	holders := slices.DeleteFunc(slices.Clone(d.Leases), func(l apiv1.Lease) bool { return l.Product != product })
	last := d.lastUnserved(product)
	user, host := last.User, last.Client
	if user == "" && len(holders) > 0 {
		user, host = holders[0].User, holders[0].Client
	}

	failure := d.tryCheckout(product, user, host)
	switch code := refusals.Code(failure.Code); {
	case code.Is(refusals.NotYet | refusals.NotAnyMore), code == refusals.NoPool, code == refusals.UsesExhausted:
		d.addProblem("%s", failure.Detail)
		return false, ""
	case code.Is(refusals.NotForYou) && user != "":
		d.addProblem("%s", failure.Detail)
		if slices.ContainsFunc(holders, func(l apiv1.Lease) bool { return l.Client == host && l.Borrow }) {
			return true, host
		}
	case code.Is(refusals.Scarce) && last.User != "" && len(holders) > 0:
		hosts := convert.SortedSet(convert.List(holders, func(l apiv1.Lease) string { return l.Client }))
		d.addProblem("No seat of %s is free for %s, because the license is in use on %s.",
			product, host, humanize.AbbreviateList(hosts))
		d.checkMoves(product)
	default:
		d.checkOtherDenial(last, code)
		return true, ""
	}

	if slices.ContainsFunc(d.Leases, func(l apiv1.Lease) bool { return l.Client == host }) {
		return true, ""
	}
	return true, host
}

// lastUnserved returns the newest denial of a product after which its user has had no seat, or else the zero value.
func (d *Diagnosis) lastUnserved(product string) apiv1.Denial {
	for _, x := range d.Denials {
		if x.Product == product && x.Served == nil && !x.Queued && !x.HasSeat {
			return x
		}
	}
	return apiv1.Denial{}
}

// checkOtherDenial reports a denial whose cause may persist. now is the answer to a similar request, which lacks what
// a denial doesn't record, such as the program's version.
func (d *Diagnosis) checkOtherDenial(last apiv1.Denial, now refusals.Code) {
	if last.User != "" && (now.Is(refusals.NotNow) || !refusals.Code(last.Code).Is(retriedDenials)) {
		d.addProblem("The last attempt on %s failed. %s", last.Client, last.Detail)
	}
}

// checkLicense reports whether any contract grants a product now.
func (d *Diagnosis) checkLicense(product string) bool {
	problem := "The customer has not bought " + product + "."
	var latest time.Time
	for _, c := range d.View.CustomerContracts(d.Customer.Customer) {
		if _, listed := c.Doc.Products[product]; !listed {
			continue
		}
		if c.InForce(d.View.Now) && !c.IsRefunded() {
			return true
		}
		if c.Doc.Ends().Before(latest) {
			continue
		}

		latest = c.Doc.Ends()
		switch {
		case hasWithheldOrder(c.Doc):
			problem = "A payment for " + product + " is withheld."
		case c.IsRefunded():
			problem = "The license for " + product + " was refunded or cancelled."
		case !c.HasEnded(d.View.Now):
			problem = "The license for " + product + " starts on " + humanize.FirstDay(c.Doc.Start) + "."
		case c.Doc.TrialDays > 0:
			problem = "The trial of " + product + " ended on " + humanize.LastDay(latest) + "."
		default:
			problem = "The license for " + product + " ended on " + humanize.LastDay(latest) + "."
		}
	}
	d.addProblem("%s", problem)
	return false
}

// checkMoves says so if the customer can't move a seat to another computer themselves.
func (d *Diagnosis) checkMoves(product string) {
	for _, c := range d.Contracts {
		x := c.Products[product]
		if !c.Ended && x.Used > 0 && x.Terms != nil && x.Terms.Moves != nil && x.MovesUsed >= uint64(*x.Terms.Moves) {
			d.addProblem("The license for %s has no move left.", product)
			return
		}
	}
}

// tryCheckout returns the first condition that a checkout would fail. Without a user, it stands for anybody.
func (d *Diagnosis) tryCheckout(product, user, host string) apiv1.Condition {
	checkout := &fsmpb.Checkout{
		Product: product, User: cmp.Or(user, "anybody"), Client: cmp.Or(host, "anywhere"),
		Choice: &fsmpb.Choice{Customer: d.Customer.Customer}, Holder: make([]byte, leases.HandleHashSize),
	}
	var answers []seats.PoolAnswer
	var refusal *fsmpb.Refusal
	if v := d.View.ForCustomer(""); v.Uses.IsCounted(checkout) {
		answers, _, refusal = v.ExplainUses(checkout, d.NowMs)
	} else {
		answers, refusal = v.ExplainChoice(checkout, d.Actor, d.NowMs)
	}
	conditions := []seats.Condition{{Checked: true, Refusal: refusal}}
	for _, answer := range answers {
		if answer.Chosen && d.CoversPool(answer.Pool) {
			conditions = answer.Conditions
		}
	}
	return convert.FirstFailure(conditions)
}

func hasWithheldOrder(doc *signed.Contract) bool {
	isWithheld := func(o signed.Order) bool { return o.State == signed.Withheld && o.End.After(doc.Expiry) }
	return doc.Sale != nil && slices.ContainsFunc(doc.Sale.Orders, isWithheld)
}
