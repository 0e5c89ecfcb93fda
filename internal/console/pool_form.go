package console

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"sync"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/pooldef"
)

func createPool(v *visit) (*form, error) {
	c, err := v.chosenContract()
	if c == nil {
		return nil, err
	}
	// Ignore an error here: submitting the form reports it.
	defaults, _ := pooldef.Defaults(v.ctx, v.api)
	d := &defaults
	d.Contract, d.Site = c.ID, v.who.Site
	f := &form{Title: "Create a pool", Verb: "Create the pool", Back: "/pools"}
	gracePeriod := ""
	if !v.hosted() {
		gracePeriod = gracePeriodWords(d.RideOut)
	}
	f.Lead = humanize.JoinNonEmpty(" ", "The pool gets its seats from contract "+c.ID+" and is active immediately.",
		gracePeriod)
	f.name("name", "Name", &d.Name).about(apiv1.CodePoolExists, apiv1.CodePoolNameTaken)
	in := v.poolFields(f, c, d)
	var losses []string
	f.check = func() error {
		if v.sentBefore() {
			in.collect()
			return nil
		}
		return in.mistakes(func(dry context.Context, d apiv1.PoolDefinition) error {
			d, err := pooldef.FillSizeAndCaps(v.ctx, v.api, d)
			if err != nil {
				return err
			}
			a, err := v.api.CreatePool(dry, d)
			if err == nil {
				losses = noun.DescribeLosses(a.Value.Losses)
			}
			return beyondTerms(err, d)
		})
	}
	f.try = func(context.Context) ([]string, error) { return losses, nil }
	f.do = func(ctx context.Context) (string, error) {
		fitted, err := pooldef.FillSizeAndCaps(v.ctx, v.api, *d)
		if err != nil {
			return "", err
		}
		a, err := pooldef.Create(ctx, v.api, fitted)
		f.next = address("pools", d.Name)
		return "Pool " + d.Name + " was created." + withoutClient(a), err
	}
	return f, nil
}

// withoutClient says if no program can reach a new pool. a is nil if the pool was rejected.
func withoutClient(a *client.Answer[apiv1.PoolChange]) string {
	if a != nil && a.Value.NoClient {
		return " No client token has access to it yet. Under Tokens, create a token or add the pool to an existing one."
	}
	return ""
}

// sentBefore reports whether the form comes again because its outcome was unknown.
func (v *visit) sentBefore() bool {
	id := v.r.PostForm.Get("_id")
	return id != "" && id == v.r.PostForm.Get("_confirms")
}

// mistakes finds all that is wrong with a new pool. The API names one mistake at a time, so each
// field that is wrong gets a harmless value for the next dry run.
func (in *poolInputs) mistakes(create func(dry context.Context, d apiv1.PoolDefinition) error) error {
	isWrong := func(x *field) bool { return x.Error != "" }
	if err := in.contradictions(); err != nil {
		in.f.blame(err)
	}
	for known := -1; ; {
		wrong := slices.DeleteFunc(slices.Clone(in.f.Fields), func(x *field) bool { return !isWrong(x) })
		if len(wrong) == known {
			return errFields
		}
		known = len(wrong)
		// Use the form's request ID for unaltered input, so that a form sent twice gets its first outcome.
		id := rand.Text()
		if known == 0 {
			id = cmp.Or(in.r.PostForm.Get("_id"), in.f.ID)
		}
		err := create(client.WithRequestID(client.WithDryRun(in.ctx), id), in.without(wrong))
		if err == nil {
			if known == 0 {
				return nil
			}
			return errFields
		}
		if len(in.d.Products) == 0 && client.CodeOf(err) == apiv1.CodeProductNotGranted {
			return errFields
		}
		in.f.blame(err)
		if !slices.ContainsFunc(in.f.Fields, isWrong) {
			return err
		}
	}
}

// without is the definition with harmless values in some fields.
func (in *poolInputs) without(fields []*field) apiv1.PoolDefinition {
	for _, x := range fields {
		x.set(map[string]string{"name": rand.Text(), "size": "1"}[x.Name])
	}
	in.collect()
	d := *in.d
	if len(d.Products) == 0 {
		d.Shared = true
		d.Products = map[string]apiv1.PoolProduct{"any": {}}
	}
	if slices.ContainsFunc(fields, func(x *field) bool { return x.Name == "size" }) {
		// A shared pool allocates no seats, so no contract is too small for it.
		d.Shared = true
	}
	d.MailOffers = d.MailOffers && !slices.ContainsFunc(fields, func(x *field) bool { return x.Name == "offer_ttl" })
	return d
}

func changePool(v *visit) (*form, error) {
	x, err := v.pool()
	if err != nil {
		return nil, err
	}
	c, err := v.contractsOf(x)
	if err != nil {
		return nil, err
	}
	f := &form{Title: "Edit pool " + x.Definition.Name, Back: address("pools", x.Definition.Name, "settings")}
	in := v.poolFields(f, c, &x.Definition)
	f.check = in.contradictions
	fixed := noun.IsFixed(x.Definition)
	if v.may(roles.MayAdminister) {
		f.tick("fixed", "Only operators may change the size and expiry date", &fixed)
	} else if fixed {
		f.Lead = "The operator of this license server has locked the pool's size and expiry date. " +
			"You can change the other settings."
	}
	return v.replacing(f, x, func() error {
		// Send the field only if it changed: it needs the newest rules, and so makes an upgrade irreversible.
		if fixed != noun.IsFixed(x.Definition) {
			x.Definition.Fixed = &fixed
		}
		return nil
	}), nil
}

// replacing makes a form save a pool's definition, after collect has copied the visitor's input into it.
// The form doesn't overwrite a change that somebody else has made in the meantime.
func (v *visit) replacing(f *form, x *apiv1.Pool, collect func() error) *form {
	f.Verb = "Save"
	f.revision = x.Revision
	if f.compare == nil && !f.atOnce {
		f.compare = f.edits
	}
	collect = sync.OnceValue(collect)
	f.try = func(ctx context.Context) ([]string, error) {
		if err := collect(); err != nil {
			return nil, err
		}
		a, err := v.api.ReplacePool(ctx, x.Definition)
		if err != nil {
			return nil, beyondTerms(err, x.Definition)
		}
		excluded := affected(a.Value, "The new rules would no longer allow")
		return slices.Concat(followEffects(x.Definition, a.Value), noun.DescribeLosses(a.Value.Losses), excluded), nil
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := f.try(ctx)
		return "Pool " + x.Definition.Name + " was updated.", err
	}
	return f
}

// followEffects returns the size that a pool gets by following its contracts, or the warning that it no longer does.
func followEffects(sent apiv1.PoolDefinition, x apiv1.PoolChange) []string {
	if d := x.Pool.Definition; sent.Size == 0 && noun.FollowsContracts(d) {
		size := humanize.Plural(d.Size, noun.UnitName(x.Pool))
		return []string{"The pool will have " + size + " of " + humanize.AbbreviateList(sorted(d.Products)) + "."}
	}
	return withoutCommands(x.Warnings)
}

// withoutCommands drops the sentence with which a warning sends its reader to the command line.
func withoutCommands(warnings []string) (list []string) {
	for _, text := range warnings {
		before, _, hasCommand := strings.Cut(text, "`")
		if end := strings.LastIndex(before, ". "); hasCommand && end >= 0 {
			text = before[:end+1]
		}
		list = append(list, text)
	}
	return list
}
