package signed

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Validate returns an error that lists every invalid field of the contract.
func (c *Contract) Validate() error {
	expiresTooEarly := !c.Start.IsZero() && !c.Expiry.IsZero() && !c.Start.Before(c.Expiry)
	return errors.Join(
		CheckName("id", c.ID),
		CheckText("customer", c.Customer, MaxCustomer),
		CheckEmail("email", c.Email),
		checkTime("start", c.Start),
		checkTime("expiry", c.Expiry),
		checkMax("grace_days", uint64(c.GraceDays), MaxGraceDays),
		checkMax("number of areas in users", uint64(len(c.Users)), MaxAreas),
		checkMax("number of products", uint64(len(c.Products)), MaxProducts),
		errorIf(c.Revision == 0, "revision: it must be at least 1"),
		errorIf(expiresTooEarly, "expiry: %s is not after start %s",
			c.Expiry.Format(time.RFC3339), c.Start.Format(time.RFC3339)),
		errorIf(len(c.Users)+len(c.Products) == 0, "users, products: the contract grants nothing"),
		checkQuantities("users", c.Users),
		checkEach(c.Products, validateProduct),
		c.validateAnswers(),
		c.validateFull(),
		c.validateTerms(),
		checkValues("values", c.Values),
		errorIf(len(c.Values) > 0 && len(c.Users) == 0,
			"values: the contract has no named users; to upgrade an application without further users, "+
				"name it and add `users: {AREA: 0}`, or else put a product's values under that product"),
		checkQuantities("user_overdraft", c.UserOverdraft),
		checkEach(c.UserOverdraft, c.validateUserOverdraft),
	)
}

func (c *Contract) validateUserOverdraft(area string, overdraft uint64) error {
	users, granted := c.Users[area]
	return errors.Join(
		errorIf(!granted, "user_overdraft: %.80q is not listed under users", area),
		checkMax("users."+area+" with its overdraft", users+overdraft, MaxQuantity),
	)
}

// validateFull validates the fields that FullContractKind adds, and the application's name.
func (c *Contract) validateFull() error {
	errs := []error{
		checkMax("trial_days", uint64(c.TrialDays), MaxTrialDays),
		checkMax("number of extra lines", uint64(len(c.Extra)), MaxExtra),
	}
	if c.Application != "" {
		errs = append(errs, CheckName("application", c.Application))
	}
	for i, extra := range c.Extra {
		field := fmt.Sprintf("extra[%d]", i)
		errs = append(errs,
			checkTime(field+".start", extra.Start),
			checkTime(field+".expiry", extra.Expiry),
			checkMax(field+".quantity", extra.Quantity, MaxQuantity),
		)
		_, granted := c.Products[extra.Product]
		switch {
		case !granted:
			errs = append(errs, fmt.Errorf("%s.product: %.80q is not listed under products; "+
				"list it there, with a quantity of 0 if it has no other seats", field, extra.Product))
		case !extra.Start.Before(extra.Expiry):
			errs = append(errs, fmt.Errorf("%s.expiry: %s is not after start %s",
				field, extra.Expiry.Format(time.RFC3339), extra.Start.Format(time.RFC3339)))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Updates)) {
		_, granted := c.Products[name]
		errs = append(errs, checkTime("updates."+name, c.Updates[name]),
			errorIf(!granted, "updates: %.80q is not listed under products", name))
	}
	return errors.Join(errs...)
}

// validateAnswers requires ascending ids, so that each set of answers has only one encoding.
func (c *Contract) validateAnswers() error {
	if err := checkMax("number of answers", uint64(len(c.Answers)), MaxAnswers); err != nil {
		return err
	}
	var last uint64
	for _, id := range c.Answers {
		if id <= last {
			return fmt.Errorf("answers: %d follows %d, but the ids must be positive and in ascending order", id, last)
		}
		last = id
	}
	return nil
}

func validateProduct(name string, p Product) error {
	knownModel := p.Model == Floating || p.Model == Mono || p.Model == Team
	return errors.Join(
		CheckName("products", name),
		checkMax("products."+name+".quantity", p.Quantity, MaxQuantity),
		checkMax("products."+name+".overdraft", p.Overdraft, MaxQuantity),
		errorIf(!knownModel, "products.%s.model: %.40q is not one of floating, mono, team", name, p.Model),
	)
}
