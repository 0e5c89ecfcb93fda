package noun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

type customer = apiv1.Customer

// CustomerColumns returns the columns of a hosted customer. It is a function, so that the linker can leave it out of
// the desktop program.
func CustomerColumns() Table[customer] {
	return Table[customer]{
		{Name: "customer", In: inBoth, Title: "Customer", Value: func(x customer) any { return x.Name }},
		{Name: "id", In: inDetails, Value: func(x customer) any { return x.ID }},
		{Name: "state", In: inDetails | notInPlainList, Title: "State", Value: func(x customer) any {
			return CustomerState(x)
		}},
		{Name: "since", In: inDetails, Value: func(x customer) any { return ValueOr(x.StateSince, nil) }},
		{Name: "users are told to contact", In: inDetails, Value: func(x customer) any { return x.VendorContact }},
		{Name: "contact address", In: inDetails, Value: func(x customer) any { return x.ContactAddress }},
		{
			Name: "renewal due", Plain: "due", Terminal: "valid until", In: inBoth, Title: "Valid until",
			Value: func(x customer) any {
				return ShowIf(!x.Due.IsZero(), LastDay(x.Due))
			},
		},
		{Name: "to renew", IfNarrow: Drop, In: inBoth, Title: "To renew", Value: func(x customer) any {
			return ShowIf(x.Contract != "", renewalSubject(x))
		}},
		{Name: "seats", Terminal: Hidden, In: inBoth, Value: func(x customer) any { return x.Seats }},
		{
			Name: "in use", Plain: "used", Terminal: "seats in use", In: inBoth, Title: "Seats in use",
			Value: func(x customer) any {
				return ShowIf(x.Seats+x.Used > 0, Usage{x.Used, x.Seats}.WithoutBar())
			},
		},
		{Name: "named users", Plain: "accounts", In: inBoth | IfUsed, Value: func(x customer) any {
			return UnlessZero(x.Accounts)
		}},
		{Name: "active", In: inBoth | IfUsed, Title: "Active users", Value: func(x customer) any {
			return ShowIf(x.Accounts > 0, Usage{x.Active, x.Accounts}.WithoutBar())
		}},
		{Name: "denials", Plain: "refusals", In: inBoth, Title: "Denials in 30 days", Value: func(x customer) any {
			return x.Refusals
		}},
		{Name: "requests", In: inDetails | notInPlainList, Title: "Open requests", Value: func(x customer) any {
			return UnlessZero(x.OpenRequests)
		}},
		{Name: "recommend fewer seats", In: inDetails, Value: func(x customer) any { return x.RecommendFewerSeats }},
		{Name: "login domain", In: inDetails, Value: func(x customer) any { return x.LoginDomain }},
		{Name: "shop", In: inDetails, Value: func(x customer) any { return x.Shop }},
	}
}

// CustomerState is a customer's state, in every list and on their page. People also learn whether an active customer
// can work.
func CustomerState(x customer) Code {
	state := Words(x.State)
	if x.State != apiv1.CustomerActive {
		return state
	}
	switch x.Condition {
	case apiv1.CustomerHasProblem:
		state.Words = "has a problem"
	case apiv1.CustomerUnlicensed:
		state.Words = "no license"
	case apiv1.CustomerBlocked:
		state.Words = "can't work"
	}
	return state
}

// renewalSubject names the pool, trial or contract that the customer has to renew next. People get its products
// instead of a contract's id.
func renewalSubject(x customer) Code {
	products := humanize.AbbreviateList(orZero(x.Products))
	subject := Code{"contract " + x.Contract, cmp.Or(products, "contract "+x.Contract)}
	switch {
	case x.Pool != "":
		subject = Code{"pool " + x.Pool, "pool " + x.Pool}
	case x.Trial:
		subject = Code{"trial " + x.Contract, "trial of " + subject.Words}
	case !x.Due.Before(signed.Never):
		subject.Words = "nothing"
	}
	if x.Ended || x.Lapsed {
		subject = Code{subject.Code + " (ended)", subject.Words + " (ended)"}
	}
	return subject
}

// CustomerChanges lists what an update has changed.
func CustomerChanges(before, after customer) []Change {
	fields := func(x customer) apiv1.CustomerUpdate {
		var merged string
		if x.Merged != nil {
			isRenamed := func(name string) bool { return name == before.Name || name == after.Name }
			merged = strings.Join(slices.DeleteFunc(slices.Clone(*x.Merged), isRenamed), ", ")
		}
		return apiv1.CustomerUpdate{
			Merge:               &merged,
			Name:                &x.Name,
			ContactAddress:      &x.ContactAddress,
			RecommendFewerSeats: &x.RecommendFewerSeats,
			LoginDomain:         &x.LoginDomain,
			Shop:                &x.Shop,
		}
	}
	return Changes(fields(before), fields(after))
}

// SuspensionNote says what a suspension does to the seats in use.
const SuspensionNote = "Running programs lose their seats when their leases expire. " +
	"Activated computers stop within a day if they are online."

// ContactNote says what the users of a suspended customer are told.
func ContactNote(x customer) string {
	return "Users are told to contact " + cmp.Or(x.VendorContact, "their license administrator") + "."
}

// DescribeRemoval names a customer and everything that is deleted with it.
func DescribeRemoval(removal apiv1.CustomerRemoval) string {
	var pools, instances string
	if len(removal.Pools) > 0 {
		pools = humanize.PluralWord(len(removal.Pools), "pool", "pools") + " " + humanize.AbbreviateList(removal.Pools)
	}
	if removal.Instances > 0 {
		instances = humanize.Plural(removal.Instances, "instance") + " with all named users"
	}
	tokens := countIfAny(removal.Tokens, "token")
	deleted := humanize.JoinNonEmpty(", ", pools, tokens, countIfAny(removal.Groups, "group"), instances)
	return withRemark("customer "+removal.Name, deleted)
}

// A vendor can host its customers' licenses on its own cluster. To do so, it adds an order: a signed contract, with
// optional limits for the pool. The cluster then sets up the customer's pools and credentials.

// DescribeSetup describes the contract, pools and credentials that a customer has after an order. It shows no
// secrets.
func DescribeSetup(setup apiv1.CustomerSetup, order apiv1.CustomerOrder, now time.Time) []string {
	name := cmp.Or(setup.Name, setup.Customer)
	if setup.State == apiv1.CustomerRemoved {
		return []string{fmt.Sprintf("%s was removed after this order, so nothing changes. "+
			"To bring the customer back, add a new revision or contract.", name)}
	}
	lines := []string{fmt.Sprintf("%s has contract %s.", name, setup.Contract)}
	if setup.Repeated {
		lines[0] += " This order was already added, so nothing changes." + ignoredLimitsHint(setup, order)
	}
	if setup.State == apiv1.CustomerSuspended {
		lines = append(lines, StillSuspendedNote)
	}
	ordered := orderedContract(order)
	startsLater := ordered != nil && ordered.Start.After(now)
	for _, p := range setup.Pools {
		lines = append(lines, describeOrderedPool(p, setup.State, startsLater)...)
	}
	if startsLater {
		lines = append(lines, describeFutureOrder(ordered))
	}
	return append(lines, describeCredentials(setup, ordered != nil && !ordered.Ends().After(now))...)
}

// StillSuspendedNote follows an order of a suspended customer.
const StillSuspendedNote = "The customer is suspended, and gets no seats until you run `licet customer resume`."

// describeCredentials says which credentials an order has created, or why it has created none.
func describeCredentials(setup apiv1.CustomerSetup, orderHasEnded bool) (lines []string) {
	switch admin := setup.Administrator; {
	case admin == nil && orderHasEnded:
		lines = append(lines, "No sign-in credentials are created for an order that has ended.")
	case admin == nil:
		lines = append(lines, "The customer already has sign-in credentials, so no new ones are created.")
	case admin.Person == "":
		lines = append(lines, "The customer's administrator signs in with a token"+tokenExpiryClause(admin))
	default:
		lines = append(lines, "The customer's administrator signs in as "+admin.Person+tokenExpiryClause(admin))
	}
	if setup.Desktops != nil && setup.Desktops.LicenseKey == "" {
		expiry := tokenExpiryClause(setup.Desktops)
		lines = append(lines, "The customer's desktops get a connection file for all its pools"+expiry)
	}
	return lines
}

// orderedContract returns the contract of an order, or nil if this version can't read it. The order's text may have
// several signed documents, separated by white space.
func orderedContract(order apiv1.CustomerOrder) *signed.Contract {
	for document := range strings.FieldsSeq(order.Document) {
		if doc, err := signed.ReadContract(document); err == nil {
			return doc
		}
	}
	return nil
}

// ignoredLimitsHint returns a hint for somebody who repeats an order with other limits, which has no effect. The limits
// are the pool's size, its expiry, and whether it is fixed, so that only operators may change those two. The hint is
// empty if a pool already has the ordered limits.
func ignoredLimitsHint(setup apiv1.CustomerSetup, order apiv1.CustomerOrder) string {
	asOrdered := func(p apiv1.Pool) bool {
		d := p.Definition
		expiryMatches := order.ValidUntil == nil || d.ValidUntil != nil && d.ValidUntil.Equal(*order.ValidUntil)
		sizeMatches := order.Size == 0 || order.Size == d.Size
		return expiryMatches && sizeMatches && (!order.Fixed || IsFixed(d))
	}
	if len(setup.Pools) == 0 || slices.ContainsFunc(setup.Pools, asOrdered) {
		return ""
	}
	name := "POOL"
	if len(setup.Pools) == 1 {
		name = setup.Pools[0].Definition.Name
	}
	return " To change the pool, run `licet pool update " + name + "` with --size, --valid-until or --fixed."
}

func describeFutureOrder(doc *signed.Contract) string {
	// Convert the quantities to the API's form of a contract, which DescribeGrants takes.
	c := contract{Products: map[string]apiv1.Product{}, Areas: map[string]apiv1.ContractArea{}}
	for name, x := range doc.Products {
		// A product needs no quantity of its own if its seats are paid for with units of another product.
		if x.Quantity > 0 || doc.Terms[name].Uses != "" {
			c.Products[name] = apiv1.Product{Quantity: x.Quantity}
		} else if doc.Counts(name) {
			c.Products[name] = apiv1.Product{Uses: new(AllowanceOf(doc.Uses[name]))}
		}
	}
	for name, users := range doc.Users {
		c.Areas[name] = apiv1.ContractArea{Max: users}
	}
	return fmt.Sprintf("This order starts on %s, and is for %s.",
		humanize.FirstDay(doc.Start), cmp.Or(humanize.AbbreviateList(DescribeGrants(c)), "no seats"))
}

// describeOrderedPool describes a pool as it is today. If the order starts later, it may change the pool then.
func describeOrderedPool(p apiv1.Pool, state apiv1.CustomerState, startsLater bool) []string {
	definition := p.Definition
	fixed := ""
	if IsFixed(definition) {
		fixed = ", fixed"
	}
	var current, counted []string
	for _, product := range CurrentProducts(p) {
		if product.Counted {
			counted = append(counted, product.Name)
		} else {
			current = append(current, product.Name)
		}
	}
	if len(current) == 0 && len(counted) > 0 {
		list := humanize.AbbreviateList(counted)
		return []string{fmt.Sprintf("Pool %s (%s%s) has uses of %s.", definition.Name, p.State, fixed, list)}
	}
	if len(current) == 0 {
		return []string{fmt.Sprintf("Pool %s (%s%s) has no seats.", definition.Name, p.State, fixed)}
	}
	lines := []string{fmt.Sprintf("Pool %s (%s%s) has %s of %s%s.", definition.Name, p.State, fixed,
		humanize.Plural(definition.Size, UnitName(p)), humanize.AbbreviateList(current),
		orderedPoolEndClause(p, startsLater))}
	if len(definition.MoreContracts) > 0 {
		list := humanize.AbbreviateList(ContractsOf(definition))
		lines = append(lines, "It draws on the contracts "+list+", each until it expires.")
	}
	// A suspension also lowers the capacity, but DescribeSetup has already mentioned it.
	if capacity := PoolCapacity(p); capacity < definition.Size && state != apiv1.CustomerSuspended {
		reason := CapacityReason(p.Use.LimitedBy)
		lines = append(lines, fmt.Sprintf("Today, the pool can grant %d of them: %s.", capacity, reason))
	}
	return lines
}

// orderedPoolEndClause continues a sentence such as "Pool acme has 5 seats of cad" with the pool's last day, if any.
func orderedPoolEndClause(p apiv1.Pool, orderStartsLater bool) string {
	switch {
	case p.Ends == nil:
		return ""
	case orderStartsLater && PoolCapacity(p) > 0:
		// The number of seats may change before the pool ends.
		return " today, and is valid until " + humanize.LastDay(*p.Ends)
	}
	return " until " + humanize.LastDay(*p.Ends)
}

// tokenExpiryClause ends a sentence about a new token, with its expiry if it has one.
func tokenExpiryClause(x *apiv1.Token) string {
	if x.Expires == nil {
		return "."
	}
	return ", but only until " + humanize.LastDay(*x.Expires) + ", when your own token expires."
}
