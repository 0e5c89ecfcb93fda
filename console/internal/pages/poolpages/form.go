package poolpages

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/licet/licet/admin/pooldef"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const inactiveAtFirst = "It grants no seats until you activate it, so you can set its access rules first."

// CreateForm creates an inactive pool from a contract (rule P6).
func CreateForm(req *web.Request) (*ui.Form, error) {
	contract, err := req.ContractOrShowChooser()
	if contract == nil {
		return nil, err // without an error, ContractOrShowChooser has already responded
	}
	// Ignore an error here: submitting the form reports it.
	defaults, _ := pooldef.Defaults(req.Ctx, req.Client)
	definition := &defaults
	definition.Contract = contract.ID
	definition.Site = req.User.Site

	form := ui.NewForm("Create a pool", "Create the pool", "/pools")
	form.Lead = "The pool gets its seats from contract " + contract.ID + ". " + inactiveAtFirst
	if !req.IsHostedCustomer() && definition.RideOut > 0 {
		form.Lead += " During a network outage, people at an isolated site keep working for " +
			ui.FormatSeconds(definition.RideOut) + ", unless you change that below. " +
			"The trade-off: if a whole site loses power, " +
			"its seats stay in use for that long, or until an operator marks the site as down."
	}
	form.AddName("name", "Name", &definition.Name).ShowErrors(apiv1.CodePoolExists, apiv1.CodePoolNameTaken)
	inputs := addPoolFields(req, form, contract, definition)
	preview := func(dryRunCtx context.Context, definition apiv1.PoolDefinition) ([]string, error) {
		definition, err := pooldef.FillSizeAndCaps(req.Ctx, req.Client, definition)
		if err != nil {
			return nil, err
		}
		resp, err := req.Client.CreatePool(dryRunCtx, definition)
		if err != nil {
			return nil, explainTermsError(err, definition)
		}
		return noun.DescribeLosses(resp.Value.Losses), nil
	}

	form.Validate = func() error {
		if req.IsResubmission() {
			// The first submission has an unknown outcome, and may have created the pool. Skip the dry runs.
			inputs.updateDefinition()
			return nil
		}
		return inputs.markInvalidFields(preview)
	}

	form.DryRun = func(ctx context.Context) ([]string, error) { return preview(req.WithFormID(ctx, form), *definition) }

	form.Apply = func(ctx context.Context) (string, error) {
		fitted, err := pooldef.FillSizeAndCaps(req.Ctx, req.Client, *definition)
		if err != nil {
			return "", err
		}
		resp, err := req.Client.CreatePool(ctx, fitted)
		form.SuccessURL = ui.Path("pools", definition.Name) // that page offers to activate the pool
		return "Pool " + definition.Name + " was created." + missingTokenWarning(resp), err
	}
	return form, nil
}

// missingTokenWarning returns a warning if no client token covers a new pool. resp is nil if the pool was rejected.
func missingTokenWarning(resp *client.Answer[apiv1.PoolChange]) string {
	if resp != nil && resp.Value.NoClient {
		return " No client token has access to it yet. Under Tokens, create a token or add the pool to an existing one."
	}
	return ""
}

// markInvalidFields marks all invalid fields of a new pool. It calls create with a context that makes the request a dry
// run. The API reports only one error at a time, so markInvalidFields replaces each invalid value with a harmless one,
// and tries again until no new error appears.
func (in *poolInputs) markInvalidFields(create func(context.Context, apiv1.PoolDefinition) ([]string, error)) error {
	if err := in.validate(); err != nil {
		in.form.ShowError(err)
	}
	invalid := in.fieldsWithErrors()
	for {
		ctx := client.WithDryRun(in.Ctx)
		if len(invalid) == 0 { // no value is replaced, so this is the form's own request
			ctx = in.WithFormID(ctx, in.form)
		}
		_, err := create(ctx, in.withHarmlessValues(invalid))
		if err == nil && len(invalid) == 0 {
			return nil
		}
		// If the user chose no product, this error is only about the placeholder from withHarmlessValues.
		aboutPlaceholder := len(in.definition.Products) == 0 && client.CodeOf(err) == apiv1.CodeProductNotGranted
		if err == nil || aboutPlaceholder {
			return ui.ErrInvalidFields // all invalid fields are marked
		}
		in.form.ShowError(err)
		countBefore := len(invalid)
		invalid = in.fieldsWithErrors()
		if len(invalid) == 0 {
			return err // the error is not about a field
		}
		if len(invalid) == countBefore {
			return ui.ErrInvalidFields // this dry run found no further invalid field
		}
	}
}

func (in *poolInputs) fieldsWithErrors() []*ui.Field {
	return ui.Filter(in.form.Fields, func(x *ui.Field) bool { return x.Error != "" })
}

// withHarmlessValues returns the definition with valid placeholders in the given fields.
func (in *poolInputs) withHarmlessValues(fields []*ui.Field) apiv1.PoolDefinition {
	for _, field := range fields {
		// Parse writes the value into in.definition.
		switch field.Name {
		case "name":
			field.Parse(rand.Text())
		case "size":
			field.Parse("1")
		default:
			field.Parse("")
		}
	}
	in.updateDefinition()
	definition := *in.definition
	if len(definition.Products) == 0 {
		// The API rejects a pool without products, so make one up.
		definition.Shared = true
		definition.Products = map[string]apiv1.PoolProduct{"any": {}}
	}
	if slices.ContainsFunc(fields, func(x *ui.Field) bool { return x.Name == "size" }) {
		// A shared pool allocates no seats, so no contract is too small for it.
		definition.Shared = true
	}
	if slices.ContainsFunc(fields, func(x *ui.Field) bool { return x.Name == "offer_ttl" }) {
		// The default offer time is too short for offers by e-mail.
		definition.MailOffers = false
	}
	return definition
}

// EditForm edits a pool's settings.
func EditForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	contract, err := mergedContract(req, pool)
	if err != nil {
		return nil, err
	}

	form := ui.NewForm("Edit pool "+pool.Definition.Name, "Save", ui.Path("pools", pool.Definition.Name, "settings"))
	inputs := addPoolFields(req, form, contract, &pool.Definition)
	form.Validate = inputs.validate
	fixed := noun.IsFixed(pool.Definition)
	if req.HasRight(roles.MayAdminister) {
		form.AddCheckbox("fixed", wording.Label("fixed"), &fixed)
	} else if fixed {
		form.Lead = "The operator of this license server has locked the pool's size and expiry date. " +
			"You can change the other settings."
	}
	return saveOnSubmit(req, form, pool, func() error {
		// Send Fixed only if it changed, because a definition without it keeps the stored value.
		if fixed != noun.IsFixed(pool.Definition) {
			pool.Definition.Fixed = &fixed
		}
		return nil
	}), nil
}

// saveOnSubmit makes a form save a pool's definition, after collect has copied the user's input into it.
// The form doesn't overwrite a change that somebody else has made in the meantime.
func saveOnSubmit(req *web.Request, form *ui.Form, pool *apiv1.Pool, collect func() error) *ui.Form {
	form.Revision = pool.Revision
	// By default, the user confirms a list of the changed fields. A form with DryRunOnOpen has no input to list.
	if form.ListEdits == nil && !form.DryRunOnOpen {
		form.ListEdits = form.ChangedFields
	}
	collect = sync.OnceValue(collect) // one submission can run both DryRun and Apply
	form.PreviewAndApply("Pool "+pool.Definition.Name+" was updated.", func(ctx context.Context) ([]string, error) {
		if err := collect(); err != nil {
			return nil, err
		}
		resp, err := req.Client.ReplacePool(ctx, pool.Definition)
		if err != nil {
			return nil, explainTermsError(err, pool.Definition)
		}
		var lines []string
		// If the form leaves the size to the contracts that the pool follows, give the resulting size.
		if result := resp.Value.Pool; pool.Definition.Size == 0 && noun.FollowsContracts(result.Definition) {
			size := humanize.Plural(result.Definition.Size, noun.UnitName(result))
			products := humanize.AbbreviateList(ui.SortedKeys(result.Definition.Products))
			lines = []string{"The pool will have " + size + " of " + products + "."}
		}
		return append(lines, describeEffects(req, resp.Value)...), nil
	})
	return form
}

// describeEffects says whom a pool's new definition affects.
func describeEffects(req *web.Request, change apiv1.PoolChange) []string {
	return slices.Concat(noun.DescribeLosses(change.Losses),
		describeAffected(change, "The new rules would no longer allow"),
		noun.DescribeRisks(change.AtRisk, req.FormatTime))
}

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
	req *web.Request, form *ui.Form, contract *apiv1.Contract, definition *apiv1.PoolDefinition,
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
	for _, spec := range noun.PoolDefinitionFields {
		if spec.Heading != "" && req.ShowsField(&spec) {
			form.BeginCollapsedGroup(spec.Heading)
		}
		spec.Heading = "" // or addField would repeat it inside the group
		if spec.Name != "size" {
			inputs.addField(&spec, definition)
		}
	}
	form.EndCollapsedGroup()
	return inputs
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
	hint := "The pool then grows and shrinks with its contracts, and licet ignores the size above."
	if in.initiallyFollowed {
		hint = "The pool grows and shrinks with its contracts. Changing its size or its products ends this."
	}
	in.form.AddCheckbox("follow", noun.PoolDefinitionFields.Named("follow").Label, &in.followsContracts).SetHint(hint)
}

// addField adds the input for one setting. into points to the pool's definition, or to one of its products. The result
// is nil if this user can't fill in the setting.
func (in *poolInputs) addField(spec *noun.Field, into any) *ui.Field {
	if product, ok := into.(*apiv1.PoolProduct); ok && spec.Name == "standby" {
		return in.addStandbyField(spec, product)
	}
	field := in.AddInput(in.form, spec, into)
	switch {
	case field == nil: // this user can't fill in the field
	case spec.Name == "seat": // who needs a seat of their own
		field.Kind = "select"
		field.Hint = "A pool can only be stricter than its contract."
		field.AddOption("", "as in the contract")
		field.AddOption("session", "each session")
		field.AddOption("person_machine", "each user on each host")
		field.AddOption("person", "each user")
		field.AddOption("machine", "each host")
	case field.Kind == "text" && spec.Kind != noun.KindNumber && spec.Kind != noun.KindName:
		field.ValidateAs(spec) // numbers and names already have their own checks
	}
	return field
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
		// In a pool without products, tick the only product, or the one that the URL names.
		if len(in.definition.Products) == 0 {
			included = len(offered) == 1 || name == in.Query.Get("product")
		}
		product := &productInputs{PoolProduct: settings, name: name, included: included}
		in.products = append(in.products, product)
		in.form.AddCheckbox("products."+name, "Include "+name, &product.included).
			SetHint(in.describeContractQuantity(name))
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

// validate finds errors that involve two fields. The API would report them too, but with the field names of a pool
// file.
func (in *poolInputs) validate() error {
	in.updateDefinition()
	definition := in.definition
	errs := append(validateTimes(definition), in.validateSize())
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

// validateSize requires a size unless the pool's contracts supply it. A size that isn't a number already has its error.
func (in *poolInputs) validateSize() error {
	if in.followsContracts || in.sizeHasDefault || in.definition.Size != 0 || in.sizeField.Error != "" {
		return nil
	}
	return ui.FieldError("size", "Enter a size, or let the pool follow its contracts.")
}

func validateTimes(definition *apiv1.PoolDefinition) (errs []error) {
	if definition.MailOffers && cmp.Or(definition.OfferTTL, pools.DefaultOfferTTL) < pools.MinMailedOffer {
		errs = append(errs, ui.FieldError("offer_ttl", "Allow at least %d minutes if people are notified by e-mail.",
			pools.MinMailedOffer/60))
	}
	minimum := cmp.Or(definition.TTLMin, pools.DefaultTTLMin)
	maximum := cmp.Or(definition.TTLMax, pools.DefaultTTLMax)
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
	name := "idle_after" // the pool's, unless the product has its own
	if facts["field"].String() != "idle_after" {
		name = "products." + product + ".seat"
	} else if definition.Products[product].IdleAfter != 0 {
		name = "products." + product + ".idle_after"
	}
	return ui.FieldError(name, "A pool can only be stricter than its contract. For %s, the contract allows %s.",
		product, humanize.CodeToWords(facts["allowed"].String()))
}
