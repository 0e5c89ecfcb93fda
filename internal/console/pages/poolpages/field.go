package poolpages

import (
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/pooldef"
	"github.com/licet/licet/internal/humanize"
)

// poolInputs builds and validates the fields of the forms that create and edit a pool. The fields write into its
// definition.
type poolInputs struct {
	*web.Request
	form       *ui.Form
	contract   *apiv1.Contract
	definition *apiv1.PoolDefinition
	// products are the products that the form offers, sorted by name.
	products []*productInputs
	// typedProducts are the names entered by a user who may not read the contract.
	typedProducts []string
	sizeField     *ui.Field
	// followsContracts is the checkbox that makes the pool grow and shrink with its contracts.
	// initiallyFollowed is its initial state.
	followsContracts, initiallyFollowed bool
	// sizeHasDefault is true for a new pool whose contract the user may read.
	sizeHasDefault bool
}

type productInputs struct {
	apiv1.PoolProduct
	name     string
	included bool
}

// addPoolFields adds the fields for products and size, and the other settings in collapsed groups.
func addPoolFields(
	req *web.Request,
	form *ui.Form,
	contract *apiv1.Contract,
	definition *apiv1.PoolDefinition,
) *poolInputs {
	inputs := &poolInputs{Request: req, form: form, contract: contract, definition: definition}
	inputs.addProductCheckboxes()
	inputs.sizeField = inputs.addField(noun.PoolDefinitionFields.Named("size"), definition).
		ShowErrors(apiv1.CodeContractExhausted, apiv1.CodeQuantityReached, apiv1.CodeShareExceeded)
	isNew := definition.Name == ""
	if isNew && inputs.mayReadContract() {
		inputs.sizeHasDefault = true
		inputs.sizeField.SetHint("Leave this empty to get all of the contract's seats that no other pool has.")
	}
	// A new pool's form shows only the essentials at first, so it has this checkbox in the group "General" instead.
	if !isNew {
		inputs.addFollowField()
	}
	form.BeginCollapsedGroup("Caps and borrowing per product")
	for _, product := range inputs.products {
		inputs.addProductFields(product)
	}
	form.BeginCollapsedGroup("General")
	if isNew {
		inputs.addFollowField()
	}
	inputs.addGroupedSettings()
	form.EndCollapsedGroup()
	return inputs
}

// addGroupedSettings adds the pool's settings other than its size. Each heading begins a collapsed group.
func (in *poolInputs) addGroupedSettings() {
	for _, spec := range noun.PoolDefinitionFields {
		if spec.Heading != "" && in.ShowsField(&spec) {
			in.form.BeginCollapsedGroup(spec.Heading)
		}
		spec.Heading = "" // or addField would repeat it inside the group
		if spec.Name != "size" {
			in.addField(&spec, in.definition)
		}
	}
}

// mayReadContract reports whether the user may read the pool's contract. If not, in.contract has only an ID.
func (in *poolInputs) mayReadContract() bool { return in.contract.Revision != 0 }

// addFollowField adds the checkbox that makes the pool follow its contracts: its size is then whatever they grant. A
// pool of shared resources, such as test rigs, has no vendor's contract to follow.
func (in *poolInputs) addFollowField() {
	if contracts.IsResourceContract(in.definition.Contract) {
		return
	}
	in.initiallyFollowed = noun.FollowsContracts(*in.definition)
	in.followsContracts = in.initiallyFollowed
	in.sizeField.Required = false // validateSize requires a size if the box is not ticked
	hint := "The pool then grows and shrinks with what you buy, and licet ignores the size above."
	if in.initiallyFollowed {
		hint = "The pool grows and shrinks with what you buy. Changing its size or its products ends this."
	}
	in.form.AddCheckbox("follow", noun.PoolDefinitionFields.Named("follow").Label, &in.followsContracts).SetHint(hint)
}

// addField adds the input for one setting. into points to the pool's definition, or to one of its products. The result
// is nil if this user can't fill in the setting.
func (in *poolInputs) addField(spec *noun.Field, into any) *ui.Field {
	end := in.definition.ValidUntil
	if spec.Name == "valid_until" && end != nil && humanize.IsMidnight(end.UTC()) {
		// The date was set on the command line, where days end at midnight UTC. In the user's time zone, it could
		// appear as another day.
		field := in.form.AddLastDay(spec.Name, spec.Label, time.UTC, &in.definition.ValidUntil)
		field.Hint = spec.Hint
		return field
	}
	if product, ok := into.(*apiv1.PoolProduct); ok && spec.Name == "standby" {
		return in.addStandbyField(spec, product)
	}
	field := in.AddInput(in.form, spec, into)
	switch {
	case field == nil: // this user can't fill in the field
	case spec.Name == "seat":
		makeSeatSharingSelect(field)
	case field.Kind == "text" && spec.Kind != noun.KindNumber && spec.Kind != noun.KindName:
		field.ValidateAs(spec) // numbers and names already have their own checks
	}
	return field
}

// makeSeatSharingSelect turns the field "seat", which says who needs a seat of their own, into a drop-down list.
func makeSeatSharingSelect(field *ui.Field) {
	field.Kind = "select"
	field.Hint = "A pool can only be stricter than its contract."
	field.Options = []string{"", "session", "person_machine", "person", "machine"}
	field.Labels = map[string]string{
		"": "as in the contract", "session": "each session",
		"person_machine": "each user on each host", "person": "each user", "machine": "each host",
	}
}

// addStandbyField adds the input for a product's standby seats, which a site can grant while it is isolated. It returns
// nil if the setting doesn't apply.
func (in *poolInputs) addStandbyField(spec *noun.Field, product *apiv1.PoolProduct) *ui.Field {
	if !in.ShowsField(spec) || contracts.IsResourceContract(in.definition.Contract) {
		return nil
	}
	input := in.form.AddField("text", spec.Name, spec.Label, noun.FormatStandby(*product), func(input string) string {
		product.Standby = nil
		if err := noun.ParseStandby(input, product); err != nil && input != "" {
			return ui.Sentence(err.Error())
		}
		return ""
	})
	input.Hint = spec.Hint
	return input
}

// addProductCheckboxes fills in.products with the products of the contract and of the pool, and adds a checkbox for
// each.
func (in *poolInputs) addProductCheckboxes() {
	offered := pooldef.Products(*in.contract)
	maps.Copy(offered, in.definition.Products)
	for _, name := range ui.SortedKeys(offered) {
		settings, included := in.definition.Products[name]
		in.products = append(in.products, &productInputs{PoolProduct: settings, name: name, included: included})
	}
	for _, product := range in.products {
		// In a pool without products, tick the only product, or the one that the URL names.
		if len(in.definition.Products) == 0 {
			product.included = len(in.products) == 1 || product.name == in.Query.Get("product")
		}
		checkbox := in.form.AddCheckbox("products."+product.name, "Include "+product.name, &product.included)
		checkbox.Hint = in.describeContractQuantity(product.name)
	}
	if !in.mayReadContract() {
		in.form.AddList("others", "Products to add", &in.typedProducts).SuggestNames().
			ShowErrors(apiv1.CodeProductNotGranted).
			SetHint("One per line, as named in the contract.")
	}
}

// describeContractQuantity says how much of a product the contract has, and how much of that is allocated to pools. It
// returns "" if the contract doesn't list the product.
func (in *poolInputs) describeContractQuantity(product string) string {
	granted, known := in.contract.Products[product]
	if !known {
		return ""
	}
	if in.countsUnits(product) {
		units := in.contract.Products[granted.Terms.Uses]
		return fmt.Sprintf("A seat costs %s. The contract has %d. Allocated to pools: %d.",
			humanize.Plural(granted.Terms.Cost, "unit"), units.Quantity, units.Promised)
	}
	return fmt.Sprintf("The contract has %d. Allocated to pools: %d.", granted.Quantity, granted.Promised)
}

// countsUnits reports whether a product's seats are paid for with units that several products share. Terms.Uses then
// names the contract's product that grants the units.
func (in *poolInputs) countsUnits(product string) bool {
	terms := in.contract.Products[product].Terms
	return terms != nil && terms.Uses != ""
}

// addProductFields adds the settings of one product, such as its cap.
func (in *poolInputs) addProductFields(product *productInputs) {
	if len(in.products) > 1 {
		in.form.AddHeading("Product " + product.name)
	}
	for _, spec := range noun.PoolProductFields {
		input := in.addField(&spec, &product.PoolProduct)
		if input == nil {
			continue
		}
		input.Name = "products." + product.name + "." + spec.Name
		input.Label = strings.ReplaceAll(spec.Label, "PRODUCT", product.name)
		if in.countsUnits(product.name) && spec.Name == "cap" {
			input.Label = "Maximum units for " + product.name
			input.Hint = "Leave empty to allow all of the pool's units."
		} else if in.countsUnits(product.name) && spec.Name == "low_water" {
			input.Label = strings.Replace(input.Label, "Seats", "Units", 1)
		}
	}
}
