package signed

import (
	"time"
)

// Upper limits on the contents of a contract.
const (
	MaxAreas     = 64
	MaxProducts  = 1000
	MaxQuantity  = 1_000_000_000
	MaxGraceDays = 3650
	MaxAnswers   = 100
	MaxExtra     = 1000
	MaxTrialDays = 3650
)

// Never is the expiry of a perpetual contract.
var Never = time.Date(9900, 1, 1, 0, 0, 0, 0, time.UTC)

// MaxCustomer is the maximum length of a customer's name, in characters.
const MaxCustomer = 200

// Contract lists the named-user licenses and products that a vendor grants a customer (rule C1).
type Contract struct {
	ID string `json:"id"`
	// Revision numbers the versions of the contract from 1. A higher revision replaces a lower one
	// (rule C3).
	Revision uint64 `json:"revision"`
	Customer string `json:"customer"`
	// Email is the contact address, which receives the contract's notifications.
	Email string `json:"email"`
	// Start is when the contract begins, in UTC and whole seconds.
	Start time.Time `json:"start" yaml:"start,begins"`
	// Expiry is when the contract expires, in UTC and whole seconds.
	Expiry time.Time `json:"expiry" yaml:"expiry,never"`
	// GraceDays is how long everything keeps working after Expiry, in days of 24 hours (rule C5).
	GraceDays uint32 `json:"grace_days" yaml:"grace_days,omitempty"`
	// Users maps each area (a class of users) to its maximum number of active named users.
	Users map[string]uint64 `json:"users,omitempty"`
	// Products maps each product's name to its license model and number of seats.
	Products map[string]Product `json:"products,omitempty"`
	// Answers lists the ids of the license requests that this revision fulfils, in ascending order
	// (rule A7).
	Answers []uint64 `json:"answers,omitempty"`

	// The remaining fields need a newer format than ContractKind. They are hidden from JSON here, and the payload
	// types of the newer formats (see contract_format.go) encode them instead.

	// TrialDays, if not 0, makes the contract a trial. A trial expires this many days of 24 hours
	// after a cluster imports it, or at Expiry if that is earlier.
	TrialDays uint32 `json:"-" yaml:"trial_days,omitempty"`
	// Extra lists additional seats for limited periods, in any order.
	Extra []Extra `json:"-" yaml:"extra,omitempty"`
	// Updates maps a product to the end of its update period: the contract covers the versions
	// released before that date (rule C7). For a product without an entry, all versions are covered.
	Updates map[string]time.Time `json:"-" yaml:"updates,omitempty"`

	// Terms maps a product to its license terms. A product without terms has no entry.
	Terms map[string]Terms `json:"-" yaml:"-"`

	// Application, if set, names the application that Users is for. The named users of a customer's contracts
	// for the same application add up (rule I8).
	Application string `json:"-" yaml:"application,omitempty"`
	// Values are custom values for that application, such as its edition (rule I11).
	Values map[string]string `json:"-" yaml:"values,omitempty"`
	// UserOverdraft maps an area to the number of named users by which use may exceed Users.
	UserOverdraft map[string]uint64 `json:"-" yaml:"user_overdraft,omitempty"`
}

// Extra grants additional seats of a product for a limited period.
type Extra struct {
	Product  string `json:"product"`
	Quantity uint64 `json:"quantity"`
	// Start and Expiry are in UTC and whole seconds.
	Start  time.Time `json:"start" yaml:"start,begins"`
	Expiry time.Time `json:"expiry"`
}

// Model is a product's license model, which determines how its seats are counted.
type Model string

// The license models (rule C1). Floating seats are checked out by users. Mono and Team tokens are
// checked out by projects: a mono token allows one connection at a time, and a team token any number.
const (
	Floating Model = "floating"
	Mono     Model = "mono"
	Team     Model = "team"
)

// Product is the license model and number of seats that a contract grants for one product.
type Product struct {
	Model    Model  `json:"model"`
	Quantity uint64 `json:"quantity"`
	// Overdraft is the number of seats by which use may exceed Quantity (rule P7).
	Overdraft uint64 `json:"overdraft,omitempty"`
}

// Ends returns the end of the grace period, when everything that the contract grants stops working
// (rule C5).
func (c *Contract) Ends() time.Time {
	return c.Expiry.Add(time.Duration(c.GraceDays) * 24 * time.Hour)
}

// ExtraAt returns the extra seats that are valid at the given time, by product. It returns nil if
// there are none.
func (c *Contract) ExtraAt(at time.Time) map[string]uint64 {
	var seats map[string]uint64
	for _, x := range c.Extra {
		if at.Before(x.Start) || !at.Before(x.Expiry) {
			continue
		}
		if seats == nil {
			seats = make(map[string]uint64)
		}
		seats[x.Product] += x.Quantity
	}
	return seats
}
