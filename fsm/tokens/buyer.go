package tokens

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A buyer's key is the client token that an order creates (rule M13). A rebuilt cluster must derive the same key again,
// so neither its text nor its secret depends on the token's id, the seller or the time. The secret does depend on how
// many of the customer's keys were revoked. That number only grows, so a revoked key never comes back.

// The names of the tokens that an order creates.
const (
	KeyName           = "desktops"
	AdministratorName = "administrator"
)

// KeyID stands for the id in the text of a buyer's key. It is higher than any token's id.
const KeyID = 1 << 53

// IsKey reports whether a token is a buyer's key. Those of earlier releases have no Origin, so it goes by the name.
func IsKey(name string, role roles.Role, customer string) bool {
	return name == KeyName && role == roles.Client && customer != ""
}

// IsKey reports whether the token is a buyer's key.
func (t *Token) IsKey() bool { return IsKey(t.Name, t.Role, t.Scope.Customer) }

// PresentedToken returns the token that a text with this id and hash claims to be, or nil. The caller must still
// compare the hashes.
func (t *Tables) PresentedToken(id uint64, hash [sha256.Size]byte) *Token {
	token := t.Token(id)
	if token != nil && token.Hash == hash {
		return token
	}
	found, _ := t.keysByHash.Get(string(hash[:])) // 0 if there is none, and no token has that id
	if x := t.Token(found); x != nil && (id == KeyID || x.isRenumbered()) {
		return x
	}
	return token
}

// IsCustomersClient reports whether a customer's programs use the token, as they use any license key.
func (t *Token) IsCustomersClient() bool { return t.Role == roles.Client && t.Scope.Customer != "" }

// KeyEvenIfRevoked returns the customer's client token that has this id and hash, or nil. It may have expired or been
// revoked, so it authenticates nobody (rule M15).
func (t *Tables) KeyEvenIfRevoked(id uint64, hash [sha256.Size]byte) *Token {
	revoked, _ := store.FirstFrom(t.revokedByHash, store.OwnedID{Owner: string(hash[:])})
	for _, x := range []*Token{t.PresentedToken(id, hash), t.TokenEvenIfRevoked(revoked.ID)} {
		if x != nil && x.Hash == hash && x.IsCustomersClient() {
			return x
		}
	}
	return nil
}

// EndMs returns the wall time at which the token was revoked, or else its expiry, which may be 0.
func (t *Token) EndMs() int64 { return cmp.Or(t.RevokedMs, t.ExpiryMs) }

// IsValid reports whether the token works at wall time nowMs.
func (t *Token) IsValid(nowMs int64) bool { return t.RevokedMs == 0 && !t.Expired(nowMs) }

// CheckReplacement checks the token that a new one replaces. Whoever may create the new one may revoke that token.
func (t *Tables) CheckReplacement(cmd *fsmpb.CreateToken) error {
	old := t.Token(cmd.Replaces)
	matches := old != nil && old.IsCustomersClient() &&
		cmd.Role == string(old.Role) && cmd.GetScope().GetCustomer() == old.Scope.Customer
	return plain.ErrorIf(cmd.Replaces != 0 && !matches,
		"replaces: token %d is revoked, or the two aren't client tokens of the same customer", cmd.Replaces)
}

// RevokedKeys returns how many of a customer's keys have been revoked, however long ago, even before an erasure.
func (t *Tables) RevokedKeys(customer string) uint64 {
	count := t.ErasedCustomer(customer).GetRevokedKeys()
	if x := t.HostedCustomer(customer); x != nil {
		return max(count, x.RevokedKeys)
	}
	return count
}

// MoveTokens gives all of a customer's tokens, including the revoked ones, to another customer.
func (s *State) MoveTokens(from, to string) {
	moved := func(x *Token) *Token {
		next := store.Edit(x)
		next.Scope.Customer = to
		return next
	}
	for _, x := range store.RowsOwned(s.TokenTable, s.tokensOf, []string{from}, 0, math.MaxInt) {
		s.SetToken(moved(x))
	}
	for _, x := range store.RowsOwned(s.RevokedTokenTable, s.revokedOf, []string{from}, 0, math.MaxInt) {
		s.ForgetRevokedToken(x.ID)
		s.SetRevokedToken(moved(x))
	}
}

// HasWholeRole reports whether the token has a role, and is limited neither to a site nor to a task.
func (t *Token) HasWholeRole(role roles.Role) bool {
	return t.Role == role && t.Scope.Site == "" && t.Scope.Only == ""
}

// noteRevocation records with the customer what an order must not undo, because the cluster forgets revoked tokens.
func (s *State) noteRevocation(token *Token) {
	x := s.HostedCustomer(token.Scope.Customer)
	if x == nil {
		return
	}

	record := store.Clone(x.CustomerRecord)
	switch {
	case token.IsKey() && s.HasRule(rules.KeysBelongToSales):
		record.RevokedKeys = s.RevokedKeys(x.Customer) + 1
	case token.HasWholeRole(roles.SiteOperator) && s.HasRule(rules.ShopsOnlySell):
		record.AdministratorRevokedMs = s.Now.WallMs
	default:
		return
	}
	s.contracts().SetCustomer(record)
}

// CheckOrigin checks a new token that is a buyer's key. A revocation may have overtaken the command.
func (t *Tables) CheckOrigin(cmd *fsmpb.CreateToken) error {
	customer := cmd.GetScope().GetCustomer()
	switch {
	case cmd.Origin == nil:
		return nil
	case !IsKey(cmd.Name, roles.Role(cmd.Role), customer) || len(cmd.Origin.Order) > sha256.Size*2:
		return errors.New("origin: the token is not a buyer's key")
	case cmd.Origin.RevokedKeys != t.RevokedKeys(customer):
		return errors.New("origin: the customer's key was revoked in the meantime")
	}
	return nil
}

// WithSeller returns the order with the facts that decide whether it may create a key. They change only if the order
// brings a higher revision, next, than the cluster had in old, which may be nil.
func (s *State) WithSeller(given *fsmpb.Order, old, next *contracts.Contract) *fsmpb.Order {
	order := store.Clone(given)
	order.Seller, order.RevokedKeys = "", 0
	if old.HasRevisionFrom(next.Doc.Revision) {
		order.Seller, order.RevokedKeys = old.Order.GetSeller(), old.Order.GetRevokedKeys()
	} else if s.HasRule(rules.KeysBelongToSales) {
		order.Seller, order.RevokedKeys = person.Hash(s.Actor), s.RevokedKeys(s.CustomerFor(next))
	}
	return order
}

// IsPrivateBuyer reports whether a hosted customer knows only their license key, and nothing of contracts, pools or
// the console: they are known by an e-mail address or have bought seats for computers, and have never signed in.
func (t *Tables) IsPrivateBuyer(customer string) bool {
	hasMachineSeats := func(c *contracts.Contract) bool {
		return slices.ContainsFunc(c.ProductNames(), func(name string) bool {
			return c.Doc.Terms[name].Seat == signed.SeatMachine
		})
	}
	hasSignedIn := func(x *Token) bool { return x.Role == roles.SiteOperator && x.LastUsedMs != 0 }
	tokens := store.RowsOwned(t.TokenTable, t.tokensOf, []string{customer}, 0, contracts.MaxCustomerTokens)
	return t.IsHosted(customer) && !slices.ContainsFunc(tokens, hasSignedIn) &&
		(person.IsAddress(customer) || slices.ContainsFunc(t.CustomerContracts(customer), hasMachineSeats))
}
