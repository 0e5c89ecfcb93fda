package api

import (
	"cmp"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// maxChances is for how many recent products a summary says whether the person would get a seat.
const maxChances = 5

// summary gathers what a caller may see of one person.
type summary struct {
	*visibility
	apiv1.PersonSummary
	spellings []string
	// own is true if the person is the caller.
	own bool
	// asks has the person's last request for each product, the newest first.
	asks []lastAsk
}

// lastAsk is a request that can be explained again.
type lastAsk struct {
	*fsmpb.Checkout
	// choice is set if the request named no pool.
	choice *fsmpb.Choice
	actor  string
}

func (s *service) getPerson(c *call) (*answer, error) {
	name := c.query.RequiredText("name", request.Normalised(plain.CheckLine))
	product := c.query.Text("product", signed.CheckName)
	before := c.query.Number("before", 1, request.MaxID, request.MaxID)
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	x := &summary{visibility: s.visibilityOf(c, v), spellings: names.Spellings(name)}
	x.own = x.isSelf(name)
	if !x.own && !x.seesOthers {
		p := problems.Forbidden(c.principal, "the caller may look up only themselves")
		p.Detail = "You can look up only yourself: you are " + c.person() + "."
		p.Next = "Use your own name, or ask the help desk."
		return nil, p
	}
	x.Name = names.Key(name)
	for _, b := range v.BlocksOn(c.customer, "", accounts.NameHash(x.Name)) {
		x.BlockedAs = b.User
	}
	if base.IsErased(x.BlockedAs) {
		x.BlockedAs = x.Name
	}
	x.Since = x.since(x.own)
	if !x.own {
		s.noteRows(c, false)
	}
	if err := x.addEvents(before); err != nil {
		return nil, err
	}
	x.addSeats()
	x.addAccounts()
	x.addChances(product)
	return ok(x.PersonSummary), nil
}

func (x *summary) sees(pool string) bool { return x.seesSeats(x.own, pool) }

// noteAsk keeps a request, unless there is a newer one for its product.
func (x *summary) noteAsk(ask lastAsk) {
	sameProduct := func(a lastAsk) bool { return a.Product == ask.Product }
	if len(x.asks) < maxPerPerson && !slices.ContainsFunc(x.asks, sameProduct) {
		x.asks = append(x.asks, ask)
	}
}

func (x *summary) addSeats() {
	leases, tickets := x.view.SeatsOf(x.spellings, x.sees, maxPerPerson+1)
	x.More = max(len(leases), len(tickets)) > maxPerPerson
	x.Leases, _ = pageOf(leases, maxPerPerson, convert.Lease, func(l apiv1.Lease) uint64 { return l.ID })
	x.Tickets, _ = pageOf(tickets, maxPerPerson, convert.Ticket, func(t apiv1.Ticket) uint64 { return t.ID })
	for _, t := range tickets {
		x.noteAsk(lastAsk{Checkout: t.Ticket.Ask})
	}
	for _, status := range leases {
		l := status.Lease
		x.noteAsk(lastAsk{Checkout: &fsmpb.Checkout{
			Pool:          l.Pool,
			Product:       l.Product,
			Client:        l.Client,
			Count:         l.Count,
			Project:       l.Project,
			Groups:        l.Groups,
			Ip:            l.Ip,
			VouchedGroups: l.VouchedGroups,
		}})
	}
}

// addAccounts adds groups and accounts. Those who signed in with a company account see their own.
func (x *summary) addAccounts() {
	signedIn := x.own && x.call.principal.Person != "" && (x.call.customer != "" || x.call.ownsEverywhere(x.view))
	if signedIn || x.may(roles.MayReadGroups) {
		x.Groups = x.view.GroupsOf(x.spellings)
	}
	for _, a := range x.view.AccountsOfPerson(x.spellings) {
		instance, refused := x.view.Instance(a.Serial)
		if refused != nil || !signedIn && !x.seesInstance(a.Serial) {
			continue
		}
		account := x.accountOf(a)
		account.LastLogin = convert.OptionalTime(a.LoginMs)
		x.Accounts = append(x.Accounts, apiv1.PersonAccount{Instance: instance.Name, Account: account})
		x.DisplayName = cmp.Or(x.DisplayName, fullName(a))
	}
}

func (x *summary) addChances(product string) {
	x.Chances = []apiv1.PersonChance{}
	if product != "" {
		ask := lastAsk{Checkout: &fsmpb.Checkout{Product: product}, choice: new(fsmpb.Choice)}
		if i := slices.IndexFunc(x.asks, func(a lastAsk) bool { return a.Product == product }); i >= 0 {
			ask = x.asks[i]
		}
		x.Chances = append(x.Chances, x.chanceOf(ask))
	}
	for _, ask := range x.asks[:min(len(x.asks), maxChances)] {
		if ask.Product != product {
			x.Chances = append(x.Chances, x.chanceOf(ask))
		}
	}
	if !x.seesOthers {
		return
	}
	products := map[string]bool{}
	for _, p := range x.view.PoolDefinitions() {
		for _, each := range p.Products {
			if x.covers(p.Name) {
				products[each.Name] = true
			}
		}
	}
	x.Products = slices.Sorted(maps.Keys(products))
}

// chanceOf explains a request in its own pool, and then in the others that the caller sees.
func (x *summary) chanceOf(last lastAsk) apiv1.PersonChance {
	out := apiv1.PersonChance{
		Product:    last.Product,
		Client:     last.Client,
		Project:    last.Project,
		Count:      last.Count,
		BorrowDays: last.BorrowDays,
	}
	choice := proto.CloneOf(cmp.Or(last.choice, new(fsmpb.Choice)))
	choice.Customer = cmp.Or(x.call.customer, choice.Customer)
	pools := x.view.CandidatePoolNames(&fsmpb.Checkout{Product: last.Product, Choice: choice})
	if last.Pool != "" {
		others := slices.DeleteFunc(pools, func(name string) bool { return name == last.Pool })
		pools = slices.Insert(others, 0, last.Pool)
	}
	named := last.choice == nil && last.Pool != ""
	for _, pool := range slices.DeleteFunc(pools, func(name string) bool { return !x.sees(name) }) {
		switch failure := x.explainIn(pool, last); {
		case failure.Code == "" && named && pool != last.Pool:
			out.OtherPool = pool
			return out
		case failure.Code == "":
			out.Pool = pool
			out.Granted = true
			out.Code = ""
			out.Detail = ""
			out.Facts = nil
			return out
		case out.Pool == "" || !named && out.Code == apiv1.CodeUserBarred:
			// A full pool is a more useful reason than a pool from which the user is excluded.
			out.Pool = pool
			out.Code = failure.Code
			out.Detail = failure.Detail
			out.Facts = failure.Facts
		}
	}
	return out
}

// explainIn returns the first condition that a request fails in a pool, or one without a code.
func (x *summary) explainIn(pool string, last lastAsk) apiv1.Condition {
	ask := proto.CloneOf(last.Checkout)
	ask.Pool = pool
	ask.Choice = nil
	ask.Queue = false
	ask.Holder = make([]byte, seats.HolderSize)
	ask.User = x.Name
	ask.Client = cmp.Or(ask.Client, "any")
	spelling.NormaliseCheckout(x.view, ask)
	if x.own {
		x.addExplainOrigin(x.call, x.view, ask)
	} else {
		ask.VouchedGroups = nil
	}
	ask.Ip = cmp.Or(last.Ip, ask.Ip)
	for _, name := range last.VouchedGroups {
		// A row also records the cluster's own groups, whose members may have changed since.
		if p := x.view.PoolDefinition(pool); p == nil || x.view.GroupIn(p, name) == nil {
			ask.VouchedGroups = append(slices.Clip(ask.VouchedGroups), name)
		}
	}
	// A request that the person really sent is explained with its own project.
	return x.firstFailure(x.view, ask, cmp.Or(last.actor, x.call.actor), last.Client == "")
}
