package poolpages

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"sync"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/pooldef"
	"github.com/licet/licet/internal/humanize"
)

// CreateForm creates a pool from a contract.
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

	form := &ui.Form{Title: "Create a pool", Button: "Create the pool", Back: "/pools"}
	gracePeriod := ""
	if !req.IsHostedCustomer() {
		gracePeriod = describeGracePeriod(definition.RideOut)
	}
	form.Lead = humanize.JoinNonEmpty(" ",
		"The pool gets its seats from contract "+contract.ID+" and is active immediately.", gracePeriod)
	form.AddName("name", "Name", &definition.Name).ShowErrors(apiv1.CodePoolExists, apiv1.CodePoolNameTaken)
	inputs := addPoolFields(req, form, contract, definition)
	// On submission, Validate, DryRun and Apply run in that order. Validate makes its own dry run, which also reveals
	// whether other pools would lose seats to the new one. losses keeps those warnings for DryRun.
	var losses []string

	form.Validate = func() error {
		if req.IsResubmission() {
			// The first submission has an unknown outcome, and may have created the pool. Skip the dry runs.
			inputs.updateDefinition()
			return nil
		}
		return inputs.markInvalidFields(func(dryRunCtx context.Context, definition apiv1.PoolDefinition) error {
			definition, err := pooldef.FillSizeAndCaps(req.Ctx, req.Client, definition)
			if err != nil {
				return err
			}
			resp, err := req.Client.CreatePool(dryRunCtx, definition)
			if err == nil {
				losses = noun.DescribeLosses(resp.Value.Losses)
			}
			return explainTermsError(err, definition)
		})
	}

	form.DryRun = func(context.Context) ([]string, error) { return losses, nil }

	form.Apply = func(ctx context.Context) (string, error) {
		fitted, err := pooldef.FillSizeAndCaps(req.Ctx, req.Client, *definition)
		if err != nil {
			return "", err
		}
		resp, err := pooldef.Create(ctx, req.Client, fitted)
		form.SuccessURL = ui.Path("pools", definition.Name)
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
func (in *poolInputs) markInvalidFields(create func(ctx context.Context, d apiv1.PoolDefinition) error) error {
	if err := in.validate(); err != nil {
		in.form.ShowError(err)
	}
	invalid := in.fieldsWithErrors()
	for {
		err := create(in.dryRunContext(invalid), in.withHarmlessValues(invalid))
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

// dryRunContext returns the context for one dry run. If no field was replaced, the dry run has the form's own request
// ID. A form that is sent twice then gets its first outcome, instead of the error that the pool exists.
func (in *poolInputs) dryRunContext(replaced []*ui.Field) context.Context {
	id := rand.Text()
	if len(replaced) == 0 {
		id = cmp.Or(in.HTTP.PostForm.Get(ui.RequestIDField), in.form.ID)
	}
	return client.WithRequestID(client.WithDryRun(in.Ctx), id)
}

func (in *poolInputs) fieldsWithErrors() []*ui.Field {
	return slices.DeleteFunc(slices.Clone(in.form.Fields), func(x *ui.Field) bool { return x.Error == "" })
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
func EditForm(req *web.Request) (*ui.Form, error) {
	pool, err := poolInPath(req)
	if err != nil {
		return nil, err
	}
	contract, err := mergedContract(req, pool)
	if err != nil {
		return nil, err
	}

	form := &ui.Form{
		Title: "Edit pool " + pool.Definition.Name,
		Back:  ui.Path("pools", pool.Definition.Name, "settings"),
	}
	inputs := addPoolFields(req, form, contract, &pool.Definition)
	form.Validate = inputs.validate
	fixed := noun.IsFixed(pool.Definition)
	if req.HasRight(roles.MayAdminister) {
		form.AddCheckbox("fixed", "Only operators may change the size and expiry date", &fixed)
	} else if fixed {
		form.Lead = "The operator of this license server has locked the pool's size and expiry date. " +
			"You can change the other settings."
	}
	return saveOnSubmit(req, form, pool, func() error {
		// Send Fixed only if it changed. Older nodes lack the field, so using it makes an upgrade irreversible.
		if fixed != noun.IsFixed(pool.Definition) {
			pool.Definition.Fixed = &fixed
		}
		return nil
	}), nil
}

// saveOnSubmit makes a form save a pool's definition, after collect has copied the user's input into it.
// The form doesn't overwrite a change that somebody else has made in the meantime.
func saveOnSubmit(req *web.Request, form *ui.Form, pool *apiv1.Pool, collect func() error) *ui.Form {
	form.Button = "Save"
	form.Revision = pool.Revision
	// By default, the user confirms a list of the changed fields. A form with DryRunOnOpen has no input to list.
	if form.ListEdits == nil && !form.DryRunOnOpen {
		form.ListEdits = form.ChangedFields
	}
	collect = sync.OnceValue(collect) // one submission can run both DryRun and Apply
	replacePool := func(ctx context.Context) ([]string, error) {
		if err := collect(); err != nil {
			return nil, err
		}
		resp, err := req.Client.ReplacePool(ctx, pool.Definition)
		if err != nil {
			return nil, explainTermsError(err, pool.Definition)
		}
		excluded := describeAffected(resp.Value, "The new rules would no longer allow")
		return slices.Concat(describeFollowing(pool.Definition, resp.Value),
			noun.DescribeLosses(resp.Value.Losses), excluded), nil
	}
	form.DryRun = replacePool
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := replacePool(ctx)
		return "Pool " + pool.Definition.Name + " was updated.", err
	}
	return form
}

// describeFollowing returns the preview's lines about a pool that "follows" its contracts, which means that it grows
// and shrinks with them. If the form leaves the size to the contracts, the lines give the resulting size. Otherwise
// they are the cluster's warnings, such as that the pool stops following.
func describeFollowing(sent apiv1.PoolDefinition, change apiv1.PoolChange) []string {
	if definition := change.Pool.Definition; sent.Size == 0 && noun.FollowsContracts(definition) {
		size := humanize.Plural(definition.Size, noun.UnitName(change.Pool))
		return []string{
			"The pool will have " + size + " of " + humanize.AbbreviateList(ui.SortedKeys(definition.Products)) + ".",
		}
	}
	return ui.DropCommandAdvice(change.Warnings)
}

// describeGracePeriod explains the partition grace period of a new pool, if it has one.
func describeGracePeriod(seconds uint32) string {
	if seconds == 0 {
		return ""
	}
	return "During a network outage, people at an isolated site keep working for " +
		ui.FormatSeconds(seconds) + ", unless you change that below. " +
		"The trade-off: if a whole site loses power, " +
		"its seats stay in use for that long, or until an operator marks the site as down."
}
