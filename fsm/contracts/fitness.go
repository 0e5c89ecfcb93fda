package contracts

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Fitness says how well a contract's terms suit a request, however many seats are free (rule U1). Higher is better.
type Fitness int

// The levels of Fitness, each named after the first requirement that a contract fails.
const (
	LacksProduct Fitness = iota
	hasEnded
	HasNotBegun
	lacksRelease
	lacksBorrowing
	// A contract with lacksProof serves only if no contract of the pool does better.
	lacksProof
	ServesRequest
)

// Fitness rates a contract by the first requirement of a request that it fails.
func (t *Tables) Fitness(c *Contract, ask *fsmpb.Checkout) Fitness {
	_, granted := c.Doc.Products[ask.Product]
	switch {
	case !granted:
		return LacksProduct
	case c.HasEnded(t.Now):
		return hasEnded
	case t.Now.WallMs < c.StartMs():
		return HasNotBegun
	}
	return t.fitnessOfTerms(c, ask)
}

func (t *Tables) fitnessOfTerms(c *Contract, ask *fsmpb.Checkout) Fitness {
	updatesEnd, hasUpdatesEnd := c.Doc.Updates[ask.Product]
	switch {
	case hasUpdatesEnd && ask.ReleasedMs >= updatesEnd.UnixMilli():
		return lacksRelease
	case c.BorrowRefusal(ask) != nil:
		return lacksBorrowing
	case ask.Proof && !t.ProvesFor(c, ask):
		return lacksProof
	}
	return ServesRequest
}

// WillGrant reports whether the revision c will grant, while it is in force, a request that has seats of from.
func (t *Tables) WillGrant(c, from *Contract, ask *fsmpb.Checkout) bool {
	return t.fitnessOfTerms(c, ask) >= max(t.fitnessOfTerms(from, ask), lacksProof) &&
		SameSeatDefinition(c, from, ask.Product)
}

// CanContinueBorrow reports whether one token can cover a borrow under the contract from, and then under c (rule C5).
// The token has one proof and one set of custom values, which are c's. Only a trial gives up its own values for that.
func (t *Tables) CanContinueBorrow(c, from *Contract, ask *fsmpb.Checkout) bool {
	old, next := from.Doc.Terms[ask.Product], c.Doc.Terms[ask.Product]
	// A trial may have been signed with another key than the purchase, which the request can name.
	keepsProof := t.ProofChain(from) == nil || t.ProofChain(c) != nil && t.keyVouchesFor(from.Signer, c) ||
		len(ask.TrustedKeys) > 0 && t.ProvesFor(c, ask)
	return t.WillGrant(c, from, ask) && old.Cost == next.Cost && keepsProof &&
		(!from.isPurchased() || maps.Equal(old.Values, next.Values))
}

// IsCloser breaks a tie between two contracts that both have fitness f. It reports whether a misses the request by
// less than b: it ended later, has updates for longer, or allows longer borrows.
func (f Fitness) IsCloser(a, b *Contract, product string) bool {
	switch f {
	case hasEnded:
		return a.EndsMs() > b.EndsMs()
	case lacksRelease:
		return b.Doc.Updates[product].Before(a.Doc.Updates[product])
	case lacksBorrowing:
		return a.Doc.Terms[product].Borrow.Days > b.Doc.Terms[product].Borrow.Days
	default:
		return false
	}
}

// SameSeatDefinition reports whether a seat of a product means the same in two contracts. Only such seats add up.
func SameSeatDefinition(a, b *Contract, product string) bool {
	return a == b || a.seatDefinition(product) == b.seatDefinition(product)
}

type seatDefinition struct {
	model    signed.Model
	seat     signed.SeatKind
	units    string
	sessions uint32
}

func (c *Contract) seatDefinition(product string) seatDefinition {
	terms := c.Doc.Terms[product]
	return seatDefinition{c.Doc.Products[product].Model, terms.Seat, terms.Uses, terms.Sessions}
}

// CountSeatDefinitions adds a contract to the counts of AllDefineAlike and IsSoldByUses, or removes it. c may be nil.
func (s *State) CountSeatDefinitions(d store.Direction, c *Contract) {
	if c == nil || c.SharedResources != nil {
		return
	}
	for _, product := range c.productNames {
		s.UpdateCount(&s.seatDefinitions, d, store.NameKey(product, fmt.Sprint(c.seatDefinition(product))), 1)
		if c.Doc.Counts(product) {
			s.UpdateCount(&s.countedProducts, d, base.ProductKey(c.Vendor, product), 1)
		}
	}
}

// AllDefineAlike reports whether SameSeatDefinition holds for all contracts that have a product, as it usually does.
func (t *Tables) AllDefineAlike(product string) bool {
	return len(store.KeysAfter(t.seatDefinitions, store.NameKey(product, ""))) <= 1
}

// WouldGrant reports whether contract c would grant a request, given the request's lead contract in the pool. This is
// the one rule for charging: it holds at a checkout, when seats move, and when a session joins them.
func (t *Tables) WouldGrant(c, lead *Contract, ask *fsmpb.Checkout) bool {
	return t.Meets(c, t.RequirementOf(lead, ask))
}

// Requirement is the part of WouldGrant that is the same for all contracts of a pool.
type Requirement struct {
	ask     *fsmpb.Checkout
	fitness Fitness
	seat    seatDefinition
}

// RequirementOf returns what a request with a lead contract needs.
func (t *Tables) RequirementOf(lead *Contract, ask *fsmpb.Checkout) Requirement {
	return Requirement{ask, max(t.Fitness(lead, ask), lacksProof), lead.seatDefinition(ask.Product)}
}

// Meets reports whether a contract meets a requirement.
func (t *Tables) Meets(c *Contract, r Requirement) bool {
	return t.Fitness(c, r.ask) >= r.fitness && c.seatDefinition(r.ask.Product) == r.seat
}

// CanTakeOver reports whether seats can move from the contract from to the contract c. Both must price the product in
// the same units, if any, and define a seat in the same way, such as one per host. The definitions are not compared if
// from no longer has the product.
func CanTakeOver(c, from *Contract, product, units string) bool {
	_, stillGranted := from.Doc.Products[product]
	return c.Doc.Terms[product].Uses == units && (!stillGranted || SameSeatDefinition(c, from, product))
}

// Capability says what a contract allows with a seat. In each element, a higher number allows more.
type Capability [5]int64

// CapabilityOf returns what a contract allows with a seat of a product (rule U4).
func (t *Tables) CapabilityOf(c *Contract, product string) Capability {
	rank := func(allowed bool) int64 {
		if allowed {
			return 1
		}
		return 0
	}
	releasesUntilMs, days := int64(math.MaxInt64), int64(math.MaxInt64)
	if until, limited := c.Doc.Updates[product]; limited {
		releasesUntilMs = until.UnixMilli()
	}
	if terms := c.Doc.Terms[product].Borrow; terms != nil {
		days = int64(terms.Days)
	}
	if days == 0 {
		return Capability{releasesUntilMs, rank(c.Binding != "")}
	}
	returns := int64(ReturnsNever - c.ReturnPolicy(product))
	return Capability{releasesUntilMs, rank(c.Binding != ""), days, returns, rank(!c.RequiresMachineLock(product))}
}

// commonCapability is what all products of a document allow, if that is the same. It is otherwise empty.
type commonCapability struct {
	doc *signed.Contract
	Capability
}

func (t *Tables) commonCapabilityOf(c *Contract) (common commonCapability) {
	for i, product := range c.productNames {
		own := commonCapability{c.Doc, t.CapabilityOf(c, product)}
		if i > 0 && own != common {
			return commonCapability{}
		}
		common = own
	}
	return common
}

// AllowTheSame reports whether contracts are known to allow the same with every product that they grant. Unlike
// CapabilityOf, it needn't search each contract's terms.
func AllowTheSame(list []*Contract) bool {
	return !slices.ContainsFunc(list, func(c *Contract) bool {
		// Doc and Binding may have been replaced since the contract was verified.
		return c.common.doc != c.Doc || c.common.Capability != list[0].common.Capability ||
			(c.Binding == "") != (list[0].Binding == "")
	})
}

// ReleasesUntilMs returns when the contract's updates end, or math.MaxInt64.
func (a Capability) ReleasesUntilMs() int64 { return a[0] }

// BorrowDays returns the length of the longest borrow, or math.MaxInt64.
func (a Capability) BorrowDays() int64 { return a[2] }

// IsBelow reports whether b allows more than a in some respect, and less in none.
func (a Capability) IsBelow(b Capability) bool {
	for i := range a {
		if a[i] > b[i] {
			return false
		}
	}
	return a != b
}

// ProvingContractOf chooses the contract for the one proof of seats that are charged to several. A contract qualifies
// if all the others are bound, and the key that signed it vouches for them too. Otherwise one genuine seat would prove
// any number that the vendor never sold. The result is the qualifying contract that ends first, or nil.
func (t *Tables) ProvingContractOf(list []*Contract) (chosen *Contract) {
	for _, c := range list {
		unproven := func(other *Contract) bool {
			return other != c && (!t.isBoundHere(other) || !t.keyVouchesFor(c.Signer, other))
		}
		endsFirst := chosen == nil || c.EndsMs() < chosen.EndsMs()
		if endsFirst && !slices.ContainsFunc(list, unproven) {
			chosen = c
		}
	}
	return chosen
}

// keyVouchesFor reports whether a key has signed a contract, or key rotation records lead from it to the key that has.
func (t *Tables) keyVouchesFor(key string, c *Contract) bool {
	signedByKey := func(record string) bool { return signed.SignerOf(record) == key }
	return c.Signer == key || slices.ContainsFunc(t.VendorKeysOf(c.Vendor).RotationChain(c.Signer, false), signedByKey)
}

// ProvesFor reports whether a request needs a proof, and a contract can give one that the program accepts.
func (t *Tables) ProvesFor(c *Contract, ask *fsmpb.Checkout) bool {
	if !ask.Proof || !t.isBoundHere(c) {
		return false
	}
	vouches := func(key string) bool { return t.keyVouchesFor(key, c) }
	return len(ask.TrustedKeys) == 0 || slices.ContainsFunc(ask.TrustedKeys, vouches)
}

// KnownVendorKeys returns those of some key ids that belong to a vendor of the cluster.
func (t *Tables) KnownVendorKeys(ids []string) (list []string) {
	for _, id := range ids {
		if _, known := t.VendorOfKey(id); known && len(list) < base.MaxVendorKeys {
			lists.AddOnce(&list, strings.Clone(id))
		}
	}
	return list
}

// CommonGrant returns the earliest date up to which some contracts cover a product's releases, and the custom values
// that they share (rules C7, C8). The values of a borrow's successors, which end the list, replace the others.
func CommonGrant(product string, list []*Contract, successors []string) *signed.Grant {
	grant := new(signed.Grant)
	for i, c := range list {
		until, limited := c.Doc.Updates[product]
		if limited && (grant.UpdatesUntil == nil || until.Before(*grant.UpdatesUntil)) {
			grant.UpdatesUntil = &until
		}
		values := c.Doc.Terms[product].Values
		if i == 0 || slices.Contains(successors, c.Key()) && c.Grants(product) {
			grant.Values = maps.Clone(values)
		}
		// Keep only the values on which all contracts so far agree.
		maps.DeleteFunc(grant.Values, func(name, value string) bool { return values[name] != value })
	}
	return grant
}

// isBoundHere reports whether a contract has a ProofChain.
func (t *Tables) isBoundHere(c *Contract) (bound bool) {
	if c.Binding != "" {
		_, bound = t.Meta.SuccessorChain(c.BoundKey)
	}
	return bound
}
