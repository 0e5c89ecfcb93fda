package signing

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

const contractFileHelp = `CONTRACT.yaml describes the contract (- reads standard input). For example:

  id: acme-2026
  revision: 1             # a higher revision replaces a lower one
  customer: Acme SA
  email: licenses@acme.example
  start: 2026-01-01       # from the beginning of that day
  expiry: 2026-12-31      # through the end of that day, or never
  grace_days: 14          # everything keeps working for this many days after the expiry (default 0)
  users:                  # named users per area (a class of users)
    primary: 30
  user_overdraft: {primary: 5}   # further users that an area may have, which you bill later
  application: wiki       # the named users of a customer's contracts for one application add up
  values: {edition: pro}  # custom values, passed to that application at each login
  products:               # seats per product
    editor: {model: floating, quantity: 10, overdraft: 2}   # model: floating, mono, team or counted
    export:               # a product that is sold by the number of uses
      model: counted
      quantity: 500       # uses in all, or with every, in each month from the contract's start
      every: month        # the quantity and the overdraft return each month (default: never)
      overdraft: 100      # further uses, which you bill later
      unsettled: spent    # the cost of reserved uses that nobody settles: free (default) or spent
    units: {quantity: 100}
    solver:               # a product with license terms, which are all optional
      uses: units         # seats draw on the product "units"; add a quantity to cap the seats too
      cost: 42            # units per seat
      seat: person        # what counts as one seat: session (default), person_machine, person or machine
      sessions: 4         # how many sessions can share one seat (default: no limit)
      idle_minutes: 30    # a seat must be idle for at least this long before the customer can reclaim it
      borrow:             # default: as last signed, or else 30 days with early returns
        days: 14          # the longest time a seat can be borrowed; 0 forbids borrowing
        early_return: true  # a borrowed seat can be returned early or revoked (default: false)
        # moves: 3        # instead of early_return: allow this many moves or early returns in
                          # 12 months; borrowed seats must then be locked to a machine
      values: {edition: pro, order: 4711}       # custom values, passed to your program with its seat
  extra:                  # additional seats for a limited period
    - {product: editor, quantity: 10, start: 2026-07-01, expiry: 2026-07-14}
  updates:                # covers releases up to this date; for products not listed, all releases
    editor: 2026-12-31
  trial_days: 30          # makes this a trial, which expires this many days after the customer loads it
  answers: [3, 7]         # the license requests that this revision answers
  cluster_key: MCowBQ...  # binds the contract to one cluster; the customer gets the key
                          # from ` + "`licet cluster keys`" + `

The fields from id to expiry are required, and so is at least one of users and products.
Dates are in UTC, such as 2027-12-03, 3 Dec 2027 or 31/12/2027, but not the ambiguous
03/12/2027. You can also give a time, such as 2026-12-31T18:00:00+01:00.
Unknown fields, repeated fields and YAML aliases are errors. licet reports all errors with their
line numbers.`

// contractFile is a contract as its vendor writes it.
type contractFile struct {
	signed.Contract
	// Products hides the contract's field, so that a vendor writes the terms inside each product.
	Products map[string]productFile `yaml:"products,omitempty"`
	// ClusterKey binds the contract to one cluster. It is that cluster's public key as `licet cluster keys` prints it:
	// the text between the first and the last line of the PEM block.
	ClusterKey string `yaml:"cluster_key,omitempty"`
}

// productFile is a product with its terms. A product can draw on another product's units (Terms.Uses). Both may then
// omit the model, which defaults to floating, and the one that uses the units may omit its quantity.
type productFile struct {
	Model     *signed.Model `yaml:"model,omitempty"`
	Quantity  *uint64       `yaml:"quantity,omitempty"`
	Overdraft uint64        `yaml:"overdraft,omitempty"`
	Every     string        `yaml:"every,omitempty"`
	Unsettled string        `yaml:"unsettled,omitempty"`
	signed.Terms
}

// moveUses moves the quantities of a counted product into its allowance, because it has no seats.
func (f *contractFile) moveUses(name string, product *signed.Product) error {
	entry := f.Products[name]
	if product.Model != signed.Counted {
		return plain.ErrorIf(entry.Every+entry.Unsettled != "",
			"products.%.64s: only the model counted can have every or unsettled", name)
	}

	a := signed.Allowance{
		Quantity: product.Quantity, Overdraft: product.Overdraft,
		Every: strings.ToLower(entry.Every), Unsettled: strings.ToLower(entry.Unsettled),
	}
	if a.Unsettled == "free" {
		a.Unsettled = "" // a signed contract stores this default as ""
	}
	if f.Uses == nil {
		f.Uses = map[string]signed.Allowance{}
	}
	f.Uses[name], *product = a, signed.Product{Model: signed.Counted}
	return nil
}

// copyProducts moves the products and their terms into the contract.
func (f *contractFile) copyProducts() error {
	f.Contract.Products = map[string]signed.Product{}
	f.Terms = map[string]signed.Terms{}
	suppliesUnits := map[string]bool{}
	for _, entry := range f.Products {
		suppliesUnits[entry.Uses] = true
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(f.Products)) {
		entry := f.Products[name]
		product := signed.Product{Model: signed.Floating, Overdraft: entry.Overdraft}
		if entry.Model != nil {
			product.Model = signed.Model(strings.ToLower(string(*entry.Model)))
		} else if entry.Uses == "" && !suppliesUnits[name] {
			errs = append(errs, fmt.Errorf("products.%.64s.model: the value is missing", name))
		}
		if entry.Quantity != nil {
			product.Quantity = *entry.Quantity
		} else if entry.Uses == "" {
			errs = append(errs, fmt.Errorf("products.%.64s.quantity: the value is missing", name))
		}
		entry.Seat = signed.SeatKind(strings.ToLower(string(entry.Seat)))
		if entry.Seat == "session" {
			entry.Seat = signed.SeatSession // a signed contract stores this default as ""
		}
		errs = append(errs, f.moveUses(name, &product))
		f.Contract.Products[name] = product
		if !entry.IsZero() {
			f.Terms[name] = entry.Terms
		}
	}
	// An absent map must stay nil, as in a contract that was read from its document.
	if len(f.Terms) == 0 {
		f.Terms = nil
	}
	if f.Products == nil {
		f.Contract.Products = nil
	}
	return errors.Join(errs...)
}

// parseContract reads a contract's file, and the key of the only cluster that it is for, if there is one.
func parseContract(name string, text []byte) (*signed.Contract, ed25519.PublicKey, error) {
	var clusterKey ed25519.PublicKey
	validate := func(f *contractFile) (err error) {
		if f.ClusterKey != "" {
			block := "-----BEGIN PUBLIC KEY-----\n" + f.ClusterKey + "\n-----END PUBLIC KEY-----\n"
			if clusterKey, err = signed.ParsePublicKey([]byte(block)); err != nil {
				err = fmt.Errorf("cluster_key: %.80q is not a key in the format that `licet cluster keys` prints",
					f.ClusterKey)
			}
		}
		return errors.Join(f.copyProducts(), f.Validate(), err)
	}
	f, err := command.YAMLFormat[contractFile]{Description: "a contract", Validate: validate}.Read(name, text)
	if err != nil {
		return nil, nil, err
	}
	return &f.Contract, clusterKey, nil
}
