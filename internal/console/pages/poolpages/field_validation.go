package poolpages

import (
	"cmp"
	"errors"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/humanize"
)

// This file checks the submitted form that creates or edits a pool. A pool that "follows" its contracts takes its size
// from them.

// validate finds errors that involve two fields. The API would report them too, but with the field names of a pool
// file.
func (in *poolInputs) validate() error {
	in.updateDefinition()
	errs := append(validateTimes(in.definition), in.validateSize())
	definition := in.definition
	hasIdleTimeout := definition.IdleAfter != 0
	for _, product := range in.products {
		if product.included && product.IdleAfter != 0 {
			hasIdleTimeout = true
		}
		if product.included && product.Seat == "session" && product.Sessions != 0 {
			errs = append(errs,
				ui.FieldError("products."+product.name+".sessions", "Leave this empty: each session has its own seat."))
		}
	}
	if len(definition.Products) == 0 {
		// Show the error at the first checkbox, or else at the list "Products to add".
		fieldName := "others"
		if len(in.products) > 0 {
			fieldName = "products." + in.products[0].name
		}
		errs = append(errs, ui.FieldError(fieldName, "A pool needs at least one product of the contract."))
	}
	if definition.IdleAlways && !hasIdleTimeout {
		errs = append(errs, ui.FieldError("idle_always", "This option needs an idle timeout. Enter one above."))
	}
	return errors.Join(errs...)
}

// updateDefinition puts the chosen products into the definition, and whether the pool follows its contracts (rule P11).
func (in *poolInputs) updateDefinition() {
	if in.followsContracts != in.initiallyFollowed {
		in.definition.Follow = &in.followsContracts
	}
	if in.followsContracts && !in.initiallyFollowed {
		in.definition.Size = 0 // leaves the size to the contracts
	}
	in.definition.Products = map[string]apiv1.PoolProduct{}
	for _, name := range in.typedProducts {
		in.definition.Products[name] = apiv1.PoolProduct{}
	}
	for _, product := range in.products {
		if product.included {
			in.definition.Products[product.name] = product.PoolProduct
		}
	}
}

// validateSize requires a size unless the pool's contracts supply it.
func (in *poolInputs) validateSize() error {
	// A size that isn't a number already has its error.
	if in.followsContracts || in.sizeHasDefault || in.definition.Size != 0 || in.sizeField.Error != "" {
		return nil
	}
	return ui.FieldError("size", "Enter a size, or let the pool follow its contracts.")
}

func validateTimes(definition *apiv1.PoolDefinition) (errs []error) {
	if definition.MailOffers && cmp.Or(definition.OfferTTL, seats.DefaultOfferTTL) < seats.MinMailedOffer {
		errs = append(errs, ui.FieldError("offer_ttl", "Allow at least %d minutes if people are notified by e-mail.",
			seats.MinMailedOffer/60))
	}
	minimum := cmp.Or(definition.TTLMin, seats.DefaultTTLMin)
	maximum := cmp.Or(definition.TTLMax, seats.DefaultTTLMax)
	if definition.TTLDefault != 0 && (definition.TTLDefault < minimum || definition.TTLDefault > maximum) {
		errs = append(errs,
			ui.FieldError("ttl_default", "This pool allows lease times from %s to %s.",
				ui.FormatSeconds(minimum), ui.FormatSeconds(maximum)))
	}
	return errs
}

// explainTermsError turns the error that a pool exceeds its contract's terms (rule H2) into a plain message beside
// the field. It returns other errors unchanged.
func explainTermsError(err error, definition apiv1.PoolDefinition) error {
	if client.CodeOf(err) != apiv1.CodeTermsExceeded {
		return err
	}
	facts := ui.AsAPIError(err).Facts
	product := facts["product"].String()
	// A contract restricts two things: who may share a seat ("seat"), and the idle timeout ("idle_after").
	var name string
	switch {
	case facts["field"].String() != "idle_after":
		name = "products." + product + ".seat"
	case definition.Products[product].IdleAfter != 0:
		name = "products." + product + ".idle_after"
	default:
		name = "idle_after" // the product uses the pool's idle timeout
	}
	return ui.FieldError(name, "A pool can only be stricter than its contract. For %s, the contract allows %s.",
		product, humanize.CodeToWords(facts["allowed"].String()))
}
