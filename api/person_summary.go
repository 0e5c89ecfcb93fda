package api

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// This file answers a help desk's questions about one person: which seats they have, what happened recently, and
// whether they would get a seat now.

// summary gathers what a caller may see of one person.
type summary struct {
	*visibility
	apiv1.PersonSummary
	spellings []string
	// isCaller is true if the person is the caller.
	isCaller bool
	// recentCheckouts has the person's last request for each product, the newest first.
	recentCheckouts []pastCheckout
}

// getPerson handles GET /v1/person. It returns a person's seats, queued requests and recent events, and whether
// they would get a seat now.
func (s *service) getPerson(c *call) (*response, error) {
	name := c.query.RequiredText("name", request.Normalised(plain.CheckLine))
	product := c.query.Text("product", signed.CheckName)
	before := c.query.Number("before", 1, request.MaxID, request.MaxID)
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	person := &summary{visibility: s.visibilityOf(c, v), spellings: names.Spellings(name)}
	person.isCaller = person.isCallerName(name)
	if !person.isCaller && !person.seesOtherPeople {
		p := problems.Forbidden(c.principal, "the caller may look up only themselves")
		p.Detail = "You can look up only yourself: you are " + c.personName() + "."
		p.Next = "Use your own name, or ask the help desk."
		return nil, p
	}
	person.Name = names.Key(name)
	person.addBlockedName()
	person.Since = person.historyStart(person.isCaller)
	if !person.isCaller {
		// Looking up somebody else is recorded as an access to the audit trail.
		const isExport = false
		s.recordTrailAccess(c, isExport)
	}
	if err := person.addEvents(before); err != nil {
		return nil, err
	}
	person.addSeats()
	person.addAccounts()
	person.addPredictions(product)
	if person.seesOtherPeople {
		person.addProductNames()
	}
	return okResponse(person.PersonSummary), nil
}

// addBlockedName adds the login or address under which an administrator has blocked the person, if any.
func (s *summary) addBlockedName() {
	const anyLoginDomain = ""
	for _, block := range s.view.BlocksOn(s.call.customer, anyLoginDomain, accounts.NameHash(s.Name)) {
		s.BlockedAs = block.User
	}
	// A block whose name was erased still matches by its hash.
	if base.IsErased(s.BlockedAs) {
		s.BlockedAs = s.Name
	}
}

func (s *summary) seesPool(pool string) bool { return s.seesSeats(s.isCaller, pool) }

// rememberCheckout keeps one request for each product, from which addPredictions works out whether the person would get
// a seat now. The first request wins, so pass the newest first.
func (s *summary) rememberCheckout(checkout pastCheckout) {
	sameProduct := func(a pastCheckout) bool { return a.Product == checkout.Product }
	if len(s.recentCheckouts) < maxItemsPerPerson && !slices.ContainsFunc(s.recentCheckouts, sameProduct) {
		s.recentCheckouts = append(s.recentCheckouts, checkout)
	}
}

// addSeats adds the person's leases and tickets, and remembers the checkouts behind them.
func (s *summary) addSeats() {
	// Ask for one more than the limit, to find out whether there are more.
	leases, tickets := s.view.SeatsOf(s.spellings, s.seesPool, maxItemsPerPerson+1)
	s.More = max(len(leases), len(tickets)) > maxItemsPerPerson
	s.Leases, _ = buildPage(leases, maxItemsPerPerson, convert.Lease, func(l apiv1.Lease) uint64 { return l.ID })
	s.Tickets, _ = buildPage(tickets, maxItemsPerPerson, convert.Ticket, func(t apiv1.Ticket) uint64 { return t.ID })
	for _, t := range tickets {
		s.rememberCheckout(pastCheckout{Checkout: t.Ticket.Ask})
	}
	for _, status := range leases {
		lease := status.Lease
		s.rememberCheckout(pastCheckout{Checkout: &fsmpb.Checkout{
			Pool:          lease.Pool,
			Product:       lease.Product,
			Client:        lease.Client,
			Count:         lease.Count,
			Project:       lease.Project,
			Groups:        lease.Groups,
			Ip:            lease.Ip,
			VouchedGroups: lease.VouchedGroups,
		}})
	}
}

// addAccounts adds the person's groups and accounts. A caller with a company sign-in may see their own.
func (s *summary) addAccounts() {
	isOwnSignIn := s.isCaller && s.call.principal.Person != ""
	seesOwnData := false
	if isOwnSignIn {
		// People at different customers can have the same name, and must not see each other's data.
		seesOwnData = s.call.customer != "" || s.call.hasClusterWideName(s.view)
	}
	if seesOwnData || s.hasRight(roles.MayReadGroups) {
		s.Groups = s.view.GroupsOf(s.spellings)
	}
	for _, stored := range s.view.AccountsOfPerson(s.spellings) {
		instance, refusal := s.view.Instance(stored.Serial)
		if refusal != nil {
			continue
		}
		if !seesOwnData && !s.seesInstance(stored.Serial) {
			continue
		}
		account := s.convertAccount(stored)
		account.LastLogin = convert.OptionalTime(stored.LastLoginDayMs)
		s.Accounts = append(s.Accounts, apiv1.PersonAccount{Instance: instance.Name, Account: account})
		s.DisplayName = cmp.Or(s.DisplayName, fullName(stored))
	}
}

// addProductNames lists the products in the caller's pools, for which the caller can request a prediction.
func (s *summary) addProductNames() {
	products := map[string]bool{}
	for _, p := range s.view.PoolDefinitions() {
		for _, poolProduct := range p.Products {
			if s.coversPool(p.Name) {
				products[poolProduct.Name] = true
			}
		}
	}
	s.Products = slices.Sorted(maps.Keys(products))
}
