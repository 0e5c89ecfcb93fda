package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// The kinds of Listing.
const (
	InPool     = "pool"
	InGroup    = "group"
	InToken    = "token"
	InInstance = "instance"
	InSeat     = "a seat or ticket in pool"
)

// Listing is an object that names people.
type Listing struct {
	Kind, Name string
	// Company is the hosted customer who owns the object, or "".
	Company string
	// People are sorted, and Domain says what their logins mean.
	People []string
	Domain person.Domain
}

// String names the object, as in "pool design".
func (l Listing) String() string { return l.Kind + " " + l.Name }

// Listings returns the view's pools, groups and personal tokens that may name people.
func (v *View) Listings() (list []Listing) {
	for _, p := range v.PoolsAboutPeople() {
		list = append(list, v.poolListing(InPool, p, lists.SortedSet(p.People())...))
	}
	for _, g := range v.Groups("", math.MaxInt) {
		list = append(list, v.listing(InGroup, g.Name, g.Customer, g.Who().Users...))
	}
	for _, token := range v.tokensInView() {
		if owner := v.ownerOf(token, v.OnlyCustomer); owner != "" {
			list = append(list, v.listing(InToken, token.Name, v.locationOfToken(token).Customer, plain.Lower(owner)))
		}
	}
	return list
}

// UsesOfLogin returns the view's named users, leases and tickets with the login of a name, at any domain.
func (v *View) UsesOfLogin(name string) (list []Listing) {
	login := person.Login(name)
	for _, i := range v.ListedInstances() {
		for a := range store.RowsWithPrefix(v.AccountTable, accounts.AccountKey(i.Serial, login)) {
			if user := plain.Lower(a.Name); person.Login(user) == login {
				list = append(list, v.listing(InInstance, i.Name, v.CustomerOf(i.Contract), user))
			}
		}
	}
	v.SeatUsers(func(x pools.SeatUser) {
		if person.Login(x.User) != login {
			return
		}
		if p := v.PoolDefinition(x.Pool); p != nil {
			list = append(list, v.poolListing(InSeat, p, x.User))
		}
	})
	return list
}

// Mentions returns the view's rules, groups, tokens, named users, seats and sign-ins with the login of a name, at any
// domain. Each listing has one name.
func (v *View) Mentions(name string) []Listing {
	list, login := v.UsesOfLogin(name), person.Login(name)
	add := func(l Listing, users ...string) {
		for _, user := range users {
			if person.Login(user) == login {
				l.People = []string{user}
				list = append(list, l)
			}
		}
	}
	for _, l := range v.Listings() {
		add(l, l.People...)
	}
	for _, g := range v.GroupTable.Scan {
		if v.OnlyCustomer == "" && g.Customer != "" { // Listings has only the cluster's own groups
			add(v.listing(InGroup, g.Name, g.Customer), g.Who().Users...)
		}
	}
	for l := range v.MatchingLeases(new(leases.LeaseFilter)) {
		if l.SignIn() != "" {
			add(v.SeatListing(l.Pool, l.SignIn()), l.SignIn())
		}
	}
	return list
}

// SeatListing returns the listing for a user's seat in a pool, which may have been deleted.
func (v *View) SeatListing(pool, user string) Listing {
	return Listing{InSeat, pool, v.CompanyOf(v.CustomerOfPool(pool)), []string{user}, v.DomainIn(pool)}
}

func (v *View) listing(kind, name, customer string, people ...string) Listing {
	return Listing{kind, name, v.CompanyOf(customer), people, v.LoginDomainOf(customer)}
}

func (v *View) poolListing(kind string, p *pools.Pool, people ...string) Listing {
	return Listing{kind, p.Name, v.CompanyOf(v.CustomerOf(p.Contract)), people, p.Domain()}
}

// tokensInView is like Tokens, but a customer's include those that an operator has created for its pools.
func (v *View) tokensInView() []*tokens.Token {
	if v.OnlyCustomer == "" {
		return v.TokensOpenTo("")
	}
	isForeign := func(x *tokens.Token) bool { return v.locationOfToken(x).Customer != v.OnlyCustomer }
	return slices.DeleteFunc(v.TokensOpenTo(v.OnlyCustomer), isForeign)
}

// ownerOf returns whose token this is, or "". If the token of one of the customer's administrators names neither a
// person nor a user, its own name is taken as its owner's login.
func (t *tables) ownerOf(token *tokens.Token, customer string) string {
	owner := cmp.Or(token.Person, token.Scope.User)
	if owner == "" && tokens.CheckPersonRole(token.Role) == nil && token.Scope.Customer == customer {
		return token.Name
	}

	// If all the token's pools override the company's login domain with one other, its login is somebody's there.
	domains := lists.SortedSet(lists.Map(token.Scope.Pools, t.DomainIn))
	if token.Scope.User != "" && len(domains) == 1 {
		p := t.PoolDefinition(token.Scope.Pools[0])
		if p != nil && p.CompanyDomain != "" && p.CompanyDomain != p.Domain() {
			return p.Domain().Address(owner)
		}
	}
	return owner
}

// LeftBehind returns a company's listings that match a person's old name, but not their new one.
func LeftBehind(listings []Listing, company, oldName, newName string) (list []Listing) {
	for _, l := range listings {
		if l.Company == company && l.Domain.Parse(oldName).In(l.People) && !l.Domain.Parse(newName).In(l.People) {
			list = append(list, l)
		}
	}
	return list
}

// KnowsPerson reports whether a rule, group, token, named user, lease or ticket in the view matches a name.
func (v *View) KnowsPerson(name string) bool {
	matches := func(l Listing) bool { return v.ParseName(l.Domain, name).In(l.People) }
	return slices.ContainsFunc(v.Listings(), matches) || slices.ContainsFunc(v.UsesOfLogin(name), matches) ||
		len(v.OtherNames([]string{name})) > 0
}

// VisibleBlocks returns the blocks on a name of which the view's reader may learn. A customer learns of the cluster's
// blocks only for its own users (rule M7).
func (v *View) VisibleBlocks(name string) accounts.Blocks {
	list := v.BlocksOnUser(v.OnlyCustomer, name)
	isForeign := func(b *accounts.Block) bool { return b.Customer != v.OnlyCustomer }
	if slices.ContainsFunc(list, isForeign) && !v.KnowsPerson(name) {
		return slices.DeleteFunc(list, isForeign)
	}
	return list
}
