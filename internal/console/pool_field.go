package console

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/pooldef"
)

// poolInputs are the fields of a pool's form, which write into its definition.
type poolInputs struct {
	*visit
	f *form
	c *apiv1.Contract
	d *apiv1.PoolDefinition
	// products are the products that the form offers, by name. A visitor who may not read the contract
	// types product names into others.
	products []*productInputs
	others   []string
	size     *field
	// follow is the state of the box that lets the pool follow its contracts, and followed its first state.
	follow, followed bool
	// sizeHasDefault is true for a new pool whose contract the visitor may read.
	sizeHasDefault bool
}

type productInputs struct {
	apiv1.PoolProduct
	name string
	lent bool
}

// poolFields asks for products and seats, and folds the rest.
func (v *visit) poolFields(f *form, c *apiv1.Contract, d *apiv1.PoolDefinition) *poolInputs {
	in := &poolInputs{visit: v, f: f, c: c, d: d}
	in.chooseProducts()
	in.size = in.field(noun.PoolDefinitionFields.Named("size"), d).
		about(apiv1.CodeContractExhausted, apiv1.CodeQuantityReached, apiv1.CodeShareExceeded)
	// A new pool's form shows only the essentials at first.
	isNew := d.Name == ""
	if isNew && c.Revision != 0 {
		in.sizeHasDefault = true
		in.size.hint("Leave this empty to get all of the contract's seats that no other pool has.")
	}
	if !isNew {
		in.followField()
	}
	f.fold("Caps and borrowing per product")
	for _, x := range in.products {
		in.productFields(x)
	}
	f.fold("General")
	if isNew {
		in.followField()
	}
	for _, of := range noun.PoolDefinitionFields {
		if of.Heading != "" && v.offers(&of) {
			f.fold(of.Heading)
		}
		of.Heading = ""
		if of.Name != "size" {
			in.field(&of, d)
		}
	}
	f.unfold()
	return in
}

func (in *poolInputs) followField() {
	if contracts.IsOwn(in.d.Contract) {
		return
	}
	in.followed = noun.FollowsContracts(*in.d)
	in.follow = in.followed
	in.size.Required = false
	hint := "The pool then grows and shrinks with what you buy, and licet ignores the size above."
	if in.followed {
		hint = "The pool grows and shrinks with what you buy. Changing its size or its products ends this."
	}
	in.f.tick("follow", noun.PoolDefinitionFields.Named("follow").Label, &in.follow).hint(hint)
}

// field is visit.input, with choices in place of codes, and with texts that check themselves.
func (in *poolInputs) field(of *noun.Field, into any) *field {
	if end := in.d.ValidUntil; of.Name == "valid_until" && end != nil && humanize.IsMidnight(end.UTC()) {
		// The date was set on the command line, where days end at midnight UTC.
		x := in.f.lastDay(of.Name, of.Label, time.UTC, &in.d.ValidUntil)
		x.Hint = of.Hint
		return x
	}
	if product, ok := into.(*apiv1.PoolProduct); ok && of.Name == "standby" {
		return in.standbyField(of, product)
	}
	x := in.input(in.f, of, into)
	switch {
	case x == nil:
	case of.Name == "seat":
		x.Kind = "select"
		x.Hint = "A pool can only be stricter than its contract."
		x.Options = []string{"", "session", "person_machine", "person", "machine"}
		x.Words = map[string]string{
			"": "as in the contract", "session": "each session",
			"person_machine": "each user on each host", "person": "each user", "machine": "each host",
		}
	case x.Kind == "text" && of.Kind != noun.KindNumber && of.Kind != noun.KindName:
		x.checked(of)
	}
	return x
}

func (in *poolInputs) standbyField(of *noun.Field, x *apiv1.PoolProduct) *field {
	if !in.offers(of) || contracts.IsOwn(in.d.Contract) {
		return nil
	}
	input := in.f.add("text", of.Name, of.Label, noun.FormatStandby(*x), func(typed string) string {
		x.Standby = nil
		if err := noun.ParseStandby(typed, x); err != nil && typed != "" {
			return sentence(err.Error())
		}
		return ""
	})
	input.Hint = of.Hint
	return input
}

// checked has a text say at once what the API would refuse in it.
func (x *field) checked(of *noun.Field) *field {
	set := x.set
	x.set = func(typed string) string {
		if _, err := of.Parse("", typed); err != nil {
			return sentence(strings.TrimPrefix(err.Error(), ": "))
		}
		return set(typed)
	}
	return x
}

func (in *poolInputs) chooseProducts() {
	offered := pooldef.Products(*in.c)
	maps.Copy(offered, in.d.Products)
	for _, name := range sorted(offered) {
		old, has := in.d.Products[name]
		in.products = append(in.products, &productInputs{old, name, has})
	}
	for _, x := range in.products {
		x.lent = x.lent || len(in.d.Products) == 0 && (len(in.products) == 1 || x.name == in.query.Get("product"))
		lend := in.f.tick("products."+x.name, "Include "+x.name, &x.lent)
		if y, known := in.c.Products[x.name]; in.costs(x.name) {
			line := in.c.Products[y.Terms.Uses]
			lend.Hint = fmt.Sprintf("A seat costs %s. The contract has %d. Allocated to pools: %d.",
				humanize.Plural(y.Terms.Cost, "unit"), line.Quantity, line.Promised)
		} else if known {
			lend.Hint = fmt.Sprintf("The contract has %d. Allocated to pools: %d.", y.Quantity, y.Promised)
		}
	}
	if in.c.Revision == 0 {
		in.f.list("others", "Products to add", &in.others).proposing().about(apiv1.CodeProductNotGranted).
			hint("One per line, as named in the contract.")
	}
}

func (in *poolInputs) costs(product string) bool {
	terms := in.c.Products[product].Terms
	return terms != nil && terms.Uses != ""
}

func (in *poolInputs) productFields(x *productInputs) {
	if len(in.products) > 1 {
		in.f.heading("Product " + x.name)
	}
	for _, of := range noun.PoolProductFields {
		input := in.field(&of, &x.PoolProduct)
		if input == nil {
			continue
		}
		input.Name = "products." + x.name + "." + of.Name
		input.Label = strings.ReplaceAll(of.Label, "PRODUCT", x.name)
		if in.costs(x.name) && of.Name == "cap" {
			input.Label = "Maximum units for " + x.name
			input.Hint = "Leave empty to allow all of the pool's units."
		} else if in.costs(x.name) && of.Name == "low_water" {
			input.Label = strings.Replace(input.Label, "Seats", "Units", 1)
		}
	}
}

// collect puts the chosen products into the definition, and whether the pool follows its contracts (rule P11).
func (in *poolInputs) collect() {
	if in.follow != in.followed {
		in.d.Follow = &in.follow
	}
	if in.follow && !in.followed {
		in.d.Size = 0
	}
	in.d.Products = map[string]apiv1.PoolProduct{}
	for _, name := range in.others {
		in.d.Products[name] = apiv1.PoolProduct{}
	}
	for _, x := range in.products {
		if x.lent {
			in.d.Products[x.name] = x.PoolProduct
		}
	}
}

// contradictions are the mistakes that take two fields to see. The API would name these fields as
// files do.
func (in *poolInputs) contradictions() error {
	in.collect()
	all := append(timeContradictions(in.d), in.missingSize())
	d := in.d
	idle := d.IdleAfter != 0
	for _, x := range in.products {
		idle = idle || x.lent && x.IdleAfter != 0
		if x.lent && x.Seat == "session" && x.Sessions != 0 {
			all = append(all, wrong("products."+x.name+".sessions", "Leave this empty: each session has its own seat."))
		}
	}
	if len(d.Products) == 0 {
		first := "others"
		if len(in.products) > 0 {
			first = "products." + in.products[0].name
		}
		all = append(all, wrong(first, "A pool needs at least one product of the contract."))
	}
	if d.IdleAlways && !idle {
		all = append(all, wrong("idle_always", "This option needs an idle timeout. Enter one above."))
	}
	return errors.Join(all...)
}

// missingSize requires a size unless the pool's contracts supply it.
func (in *poolInputs) missingSize() error {
	// A size that isn't a number already has its error.
	if in.follow || in.sizeHasDefault || in.d.Size != 0 || in.size.Error != "" {
		return nil
	}
	return wrong("size", "Enter a size, or let the pool follow its contracts.")
}

func timeContradictions(d *apiv1.PoolDefinition) (all []error) {
	if d.MailOffers && cmp.Or(d.OfferTTL, seats.DefaultOfferTTL) < seats.MinMailedOffer {
		all = append(all, wrong("offer_ttl", "Allow at least %d minutes if people are notified by e-mail.",
			seats.MinMailedOffer/60))
	}
	least := cmp.Or(d.TTLMin, seats.DefaultTTLMin)
	most := cmp.Or(d.TTLMax, seats.DefaultTTLMax)
	if d.TTLDefault != 0 && (d.TTLDefault < least || d.TTLDefault > most) {
		all = append(all,
			wrong("ttl_default", "This pool allows lease times from %s to %s.", inTime(least), inTime(most)))
	}
	return all
}

// beyondTerms puts a refusal for the contract's terms beside its field, without the names that fields
// have in files (rule H2). It leaves other errors as they are.
func beyondTerms(err error, d apiv1.PoolDefinition) error {
	if client.CodeOf(err) != apiv1.CodeTermsExceeded {
		return err
	}
	facts := problemOf(err).Facts
	product, name := facts["product"].String(), "seat"
	if facts["field"].String() == "idle_after" {
		name = "idle_after"
	}
	if name == "seat" || d.Products[product].IdleAfter != 0 {
		name = "products." + product + "." + name
	}
	return wrong(name, "A pool can only be stricter than its contract. For %s, the contract allows %s.",
		product, humanize.CodeToWords(facts["allowed"].String()))
}
