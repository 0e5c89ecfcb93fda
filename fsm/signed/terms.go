package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Upper limits on the terms of a product.
const (
	MaxSessions    = 10_000
	MaxIdleMinutes = 366 * 24 * 60
	MaxBorrowDays  = 3650
	// MaxValues is the maximum number of custom values of one product, and MaxValue is the maximum
	// length of a value in characters. They are small because the values are sent with every seat.
	MaxValues = 16
	MaxValue  = 200
)

// SeatKind defines what counts as one seat.
type SeatKind string

// The kinds of seat. With SeatSession, each session (a running program) takes a seat. With the others,
// sessions share a seat if they have the same person and machine, the same person, or the same
// machine.
const (
	SeatSession       SeatKind = ""
	SeatPersonMachine SeatKind = "person_machine"
	SeatPerson        SeatKind = "person"
	SeatMachine       SeatKind = "machine"
)

// Terms are the license terms of one product. The zero value sets no terms.
type Terms struct {
	// Seat defines what counts as one seat. Sessions is the maximum number of sessions that may share
	// a seat, or 0 for no limit.
	Seat     SeatKind `json:"seat,omitempty" yaml:"seat,omitempty"`
	Sessions uint32   `json:"sessions,omitempty" yaml:"sessions,omitempty"`
	// Uses names another product of the contract that provides units. Each seat costs Cost of those
	// units. For example, a seat of "solver" may cost 3 of "credits". If this product also has a quantity
	// other than 0, that quantity limits its seats as well.
	Uses string `json:"uses,omitempty" yaml:"uses,omitempty"`
	Cost uint64 `json:"cost,omitempty" yaml:"cost,omitempty"`
	// IdleMinutes is the minimum time that a seat must be idle before the customer may reclaim it.
	IdleMinutes uint32 `json:"idle_minutes,omitempty" yaml:"idle_minutes,omitempty"`
	// Borrow restricts borrowing. If it is nil, the customer decides.
	Borrow *BorrowTerms `json:"borrow,omitempty" yaml:"borrow,omitempty"`
	// Values are custom values that the vendor defines, such as an edition. The program receives them
	// with its seat.
	Values map[string]string `json:"values,omitempty" yaml:"values,omitempty"`
}

// BorrowTerms restrict the borrowing of a product.
type BorrowTerms struct {
	// Days is the longest time for which a seat can be borrowed, in days of 24 hours. 0 forbids
	// borrowing.
	Days uint32 `json:"days" yaml:"days"`
	// EarlyReturn allows a borrowed seat to be returned before it expires. Note that the user may have
	// kept a copy of the borrow token, which works until its expiry.
	EarlyReturn bool `json:"early_return,omitempty" yaml:"early_return,omitempty"`
	// Moves, if set, is how many borrowed seats may be moved or returned early in twelve months,
	// regardless of EarlyReturn. All borrowed seats are then locked to their machines.
	Moves *uint32 `json:"moves,omitempty" yaml:"moves,omitempty"`
}

// IsZero reports whether no term is set.
func (t Terms) IsZero() bool {
	return t.Seat == SeatSession && t.Sessions == 0 &&
		t.Uses == "" && t.Cost == 0 &&
		t.IdleMinutes == 0 && t.Borrow == nil && len(t.Values) == 0
}

// hasMoves reports whether any product limits how often its borrowed seats may move.
func (c *Contract) hasMoves() bool {
	return slices.ContainsFunc(slices.Sorted(maps.Keys(c.Terms)), func(name string) bool {
		return c.Terms[name].Borrow != nil && c.Terms[name].Borrow.Moves != nil
	})
}

func (c *Contract) validateTerms(name string, t Terms) error {
	if _, granted := c.Products[name]; !granted {
		return fmt.Errorf("terms: %.80q is not listed under products", name)
	}
	if t.IsZero() {
		return fmt.Errorf("terms.%s: it sets no term", name)
	}
	return errors.Join(t.validate("products."+name), c.validateUnits("products."+name, name))
}

// validate checks the terms of one product. field is the product's path in the contract, for use in error messages.
func (t Terms) validate(field string) error {
	errs := []error{
		checkMax(field+".sessions", uint64(t.Sessions), MaxSessions),
		checkMax(field+".cost", t.Cost, MaxQuantity),
		checkMax(field+".idle_minutes", uint64(t.IdleMinutes), MaxIdleMinutes),
		checkValues(field+".values", t.Values),
	}
	switch t.Seat {
	case SeatPersonMachine, SeatPerson, SeatMachine:
		// Sessions can share these seats, so a limit on sessions is allowed.
	case SeatSession:
		errs = append(errs, errorIf(t.Sessions > 0, "%s.sessions: each session takes its own seat "+
			"unless seat is person_machine, person or machine", field))
	default:
		errs = append(errs, fmt.Errorf("%s.seat: %.40q is not one of person_machine, person, machine; "+
			"leave it out to count each session", field, t.Seat))
	}
	if b := t.Borrow; b != nil {
		errs = append(errs,
			checkMax(field+".borrow.days", uint64(b.Days), MaxBorrowDays),
			errorIf(b.Days == 0 && b.EarlyReturn,
				"%s.borrow.days: 0 forbids borrowing, so early_return has no effect; "+
					"set the maximum number of days", field),
			errorIf(b.Days == 0 && b.Moves != nil, "%s.borrow.days: 0 forbids borrowing; leave moves out", field),
		)
	}
	return errors.Join(errs...)
}

// validateUnits checks how a product draws on another product's units.
func (c *Contract) validateUnits(field, name string) error {
	t := c.Terms[name]
	product := c.Products[name]
	provider, providerExists := c.Products[t.Uses]
	switch {
	case t.Uses == "" && t.Cost == 0:
		return nil
	case t.Uses == "":
		return fmt.Errorf("%s.uses: the value is missing; name the product that provides the units", field)
	case t.Cost == 0:
		return fmt.Errorf("%s.cost: the value is missing; set the number of units that one seat costs", field)
	case !providerExists:
		return fmt.Errorf("%s.uses: %.80q is not listed under products", field, t.Uses)
	case c.Terms[t.Uses].Uses != "":
		return fmt.Errorf("%s.uses: %s itself uses units; name the product that provides them", field, t.Uses)
	case provider.Model != Floating || c.Terms[t.Uses].Seat != SeatSession:
		return fmt.Errorf("%s.uses: %s provides units, so it must be floating and must not set seat", field, t.Uses)
	case product.Quantity == 0 && c.maxSeats(name) > 0: // maxSeats adds the overdraft and the extra seats
		return fmt.Errorf("%s.quantity: with 0, only the units of %s limit this product; "+
			"set overdraft and extra seats on %s instead", field, t.Uses, t.Uses)
	}
	return nil
}

// checkValues checks a product's custom values. Their names must also work as environment variables, and must be in
// lower case, so that no two names differ only in case.
func checkValues(field string, values map[string]string) error {
	checkValue := func(name, value string) error {
		if name == "" || len(name) > MaxName || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != "" {
			return fmt.Errorf("%s: %.80q is not a valid name (1 to %d of a to z, digits and _)", field, name, MaxName)
		}
		return CheckText(field+"."+name, value, MaxValue)
	}
	return errors.Join(checkMax("number of "+field, uint64(len(values)), MaxValues), checkEach(values, checkValue))
}

// GrantKind is the prefix of a grant.
const GrantKind = "licet-grant-v1"

// Grant tells an offline program the contract terms that apply to a borrowed seat (rules C7, C8).
//
// The program has a signed borrow token (Borrow) and a proof, which holds the documents that link the token to the
// vendor's contract. The grant is a separate document in that proof, because programs of earlier releases reject a
// token with new fields.
type Grant struct {
	// SHA256 is the hash of the borrow token, in hex.
	SHA256 string `json:"sha256"`
	// UpdatesUntil is the end of the update period: versions released before it are covered. Nil means
	// that all versions are covered.
	UpdatesUntil *time.Time `json:"updates_until,omitempty"`
	// Values are the contract's custom values for the product.
	Values map[string]string `json:"values,omitempty"`
}

// Sign validates the grant and returns it as a signed document.
func (g *Grant) Sign(clusterKey crypto.Signer) (string, error) { return sign(GrantKind, clusterKey, g) }

// VerifyGrant verifies the grant for a borrow token, and returns its content. Errors wrap
// ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyGrant(document string, keys []ed25519.PublicKey, token string) (*Grant, error) {
	g, _, err := verifyAs[Grant](GrantKind, document, keys)
	if err == nil && g.SHA256 != Sum([]byte(token)) {
		return nil, fmt.Errorf("%w: the grant belongs to a different borrow token", ErrMalformed)
	}
	return g, err
}

// Validate returns an error that lists every invalid field of the grant.
func (g *Grant) Validate() error {
	return errors.Join(
		checkHex32("sha256", g.SHA256),
		checkValues("values", g.Values),
		checkOptionalTime("updates_until", g.UpdatesUntil),
	)
}

// Covers reports whether the grant covers a version of the program that was released at the given
// time.
func (g *Grant) Covers(released time.Time) bool {
	return g.UpdatesUntil == nil || released.Before(*g.UpdatesUntil)
}

// grantMark is appended to Borrow.Cluster if the token is valid only with its grant. The flag is stored in that field
// because programs of earlier releases would reject a new field, or a change to any other field.
const grantMark = ".values"

// RequireGrant marks the token as invalid without its grant, so that a user can't remove the custom
// values by deleting the grant.
func (b *Borrow) RequireGrant() { b.Cluster += grantMark }

// Attach sets the Grant of a verified token, and restores b.Cluster by removing the mark that RequireGrant appended. g
// comes from the token's proof, and is nil if the proof has no grant. Attach returns false if a required grant is
// missing.
func (b *Borrow) Attach(g *Grant) bool {
	cluster, required := strings.CutSuffix(b.Cluster, grantMark)
	b.Cluster = cluster
	b.Grant = g
	return g != nil || !required
}
