package seats

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func updateVerb() *cli.Command {
	return command.Verb{
		Name:         "update",
		Usage:        "change a pool's size, products, access rules or other settings",
		Args:         []string{"[POOL]"},
		Run:          poolUpdate,
		BriefInPipes: true,
		Flags: command.ReplaceFlags(append(poolfile.Flags(),
			&cli.StringSliceFlag{Name: "remove-product", Usage: "stop serving `PRODUCT`"},
			&cli.BoolFlag{
				Name:     "replace-products",
				Category: poolfile.Topic,
				Usage:    "remove the products that --product doesn't name",
			})...),
		About: "Settings that you don't pass stay unchanged. licet shows the old and the new values.\n" +
			"--dry-run also lists the users who have a seat now but would be denied one after the change.\n" +
			"For settings that have no flag, use `licet pool edit`.",
	}.Command()
}

// poolToChange is the pool that the argument or --name names.
func poolToChange(s *command.Session) (string, error) {
	switch {
	case len(s.Args) > 0 && s.IsSet("name"):
		return "", s.Usagef("name the pool once, without --name; a pool can't be renamed")
	case len(s.Args) > 0:
		return poolName(s)
	case signed.CheckName("--name", s.String("name")) != nil:
		return "", s.Usagef("POOL is missing")
	}
	return s.String("name"), nil
}

// poolUpdate is the action of `licet pool update`.
func poolUpdate(s *command.Session) error {
	// LegacyOutput means that the command was called by its old name, the command "pool change", which also takes a
	// file.
	if s.LegacyOutput && len(s.Args) > 0 && isPoolFile(s.Args[0]) {
		return replaceFromFile(s)
	}
	isChange := func(flag string) bool { return flag != "dry-run" }
	hasChanges := slices.ContainsFunc(s.LocalFlagNames(), isChange)
	if len(s.Args) > 0 && isPoolFile(s.Args[0]) && !hasChanges {
		return command.Usagef("To update a pool from a file, use `licet pool apply -f FILE`.",
			"%s: %.80s is not the name of a pool", s.Name(), s.Args[0])
	}
	pool, err := poolToChange(s)
	if err != nil {
		return err
	}
	if !s.LegacyOutput && !hasChanges {
		return s.Usagef("nothing to change; pass a flag, or run `licet pool edit %s` to open the pool in an editor",
			pool)
	}
	return applyFlagsToPool(s, pool)
}

// applyFlagsToPool changes the settings that the flags name, and prints the result.
func applyFlagsToPool(s *command.Session, pool string) error {
	capCouldHelp := false
	update, err := updatePool(s, pool, func(c *client.Client, current apiv1.Pool) (apiv1.PoolDefinition, error) {
		before := deepCopy(current.Definition)
		err := poolfile.FromFlags(s, &current.Definition)
		if err == nil {
			noteUnknownGroups(s, c, before, current.Definition)
		}
		countsSeats := current.Units == "" // and not units that all of its products draw on
		capCouldHelp = countsSeats && len(current.Definition.Products) > 1
		return current.Definition, err
	})
	if capCouldHelp {
		// If err says that the contract has too few seats of one product, suggest limiting only that product. Any
		// other err, including nil, stays as it is.
		err = adviseOnRemainingSeats(err, func(product, free string) string {
			return "Cap the product with `--product " + product + "=" + free + "`, or ask the vendor for more."
		})
	}
	return printUpdate(s, update, err, showPoolChange)
}

// replaceFromFile supports the command "pool change FILE" of earlier releases. Fields that the file omits get the
// API's defaults.
func replaceFromFile(s *command.Session) error {
	definition, err := poolfile.Read(s, s.Args[0], apiv1.PoolDefinition{})
	if err != nil {
		return err
	}
	if err := poolfile.FromFlags(s, definition); err != nil {
		return err
	}
	var update updateResult
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
		current, err := c.Pool(s.Ctx(), definition.Name)
		if err != nil {
			return nil, err
		}
		update.before = current.Value.Definition
		return c.ReplacePool(ctx, *definition)
	}
	update.Answer, err = command.SendChange(s, send)
	return printUpdate(s, update, err, showPoolChange)
}

// updateResult is the answer to an update of a pool, with the definition that it has replaced.
type updateResult struct {
	*client.Answer[apiv1.PoolChange]
	before apiv1.PoolDefinition
}

func (u updateResult) changes() []noun.Change { return poolChanges(u.before, u.Value.Pool.Definition) }

// poolChanges compares two definitions. It first fills in the defaults of optional fields, so that an omitted field
// doesn't differ from one that is set to its default.
func poolChanges(before, after apiv1.PoolDefinition) []noun.Change {
	for _, d := range []*apiv1.PoolDefinition{&before, &after} {
		d.Follow = new(noun.FollowsContracts(*d))
		d.Fixed = new(noun.IsFixed(*d))
		d.TrustCallerGroups = new(noun.TrustsClientGroups(*d))
	}
	return noun.Changes(before, after)
}

// poolAttempts is how often licet tries to read and change a pool that somebody else keeps changing.
const poolAttempts = 5

// updatePool reads a pool, and replaces its definition with the one that change returns (rule E4). After a
// concurrent update it tries again, unless the user has given a revision or a request id.
func updatePool(
	s *command.Session, pool string, change func(*client.Client, apiv1.Pool) (apiv1.PoolDefinition, error),
) (update updateResult, err error) {
	revision, err := s.Revision()
	if err != nil {
		return update, err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
		for attempt := 1; ; attempt++ {
			current, err := c.Pool(ctx, pool)
			if err != nil {
				return nil, err
			}
			update.before = deepCopy(current.Value.Definition)
			definition, err := change(c, current.Value)
			if err != nil {
				return nil, err
			}
			expected := cmp.Or(revision, current.Value.Revision)
			answer, err := c.ReplacePool(ctx, definition, client.IfRevision(expected))
			if client.CodeOf(err) == apiv1.CodeOutcomeUnknown && expected != 0 {
				// Tell the user to retry with this revision, so that the change can't be applied twice.
				return nil, command.RetryFlagsError{Err: err, Flags: "--if-revision " + humanize.FormatUint(expected)}
			}
			mayRetry := attempt < poolAttempts && !s.IsSet("if-revision") && !s.IsSet("request-id")
			if client.CodeOf(err) != apiv1.CodePoolChanged || !mayRetry {
				return answer, err
			}
		}
	}
	update.Answer, err = command.SendChange(s, send)
	return update, err
}

// deepCopy copies a definition that was decoded from the cluster's response.
func deepCopy(d apiv1.PoolDefinition) (copied apiv1.PoolDefinition) {
	text, _ := json.Marshal(d)        // a value that was decoded from JSON can be encoded again
	_ = json.Unmarshal(text, &copied) // the text was just encoded from the same type
	return copied
}

// printUpdate prints the old and the new values. details prints what scripts get instead. err is the update's error;
// if there is one, printUpdate only returns it.
func printUpdate(s *command.Session, u updateResult, err error, details func(*command.Page, apiv1.PoolChange)) error {
	if err != nil {
		return err
	}
	s.NoteChanges(u.changes())
	return command.PrintAnswer(s, u.Answer, func(p *command.Page, change apiv1.PoolChange) {
		if p.Brief {
			showUpdate(p, u)
		} else {
			details(p, change)
		}
	})
}

func showUpdate(p *command.Page, u updateResult) {
	after := u.Value.Pool.Definition
	p.ConfirmUpdate("pool "+after.Name, u.changes())
	noteAllowList(p, "the pool", u.before.Restriction, after.Restriction)
	for _, name := range slices.Sorted(maps.Keys(after.Products)) {
		noteAllowList(p, name, u.before.Products[name].Restriction, after.Products[name].Restriction)
	}
	showEffects(p, u.Value)
}

// noteAllowList warns if an update creates or removes an allow list, because that affects all users.
func noteAllowList(p *command.Page, subject string, before, after *apiv1.Restriction) {
	hasAllowList := func(r *apiv1.Restriction) bool { return r != nil && len(noun.Included(r)) > 0 }
	hadList := hasAllowList(before)
	hasList := hasAllowList(after)
	switch {
	case hasList && !hadList:
		p.Line("Warning: with an allow list, %s is closed to everybody who is not on it.", subject)
	case hadList && !hasList:
		p.Line("Warning: without an allow list, %s is open to everybody who is not excluded.", subject)
	}
}

// noteUnknownGroups warns if a pool's new rules name groups that don't exist. That is not an error, because tokens
// and logins can bring groups of their own.
func noteUnknownGroups(s *command.Session, c *client.Client, before, after apiv1.PoolDefinition) {
	for _, group := range noun.GroupsOf(after) {
		if slices.Contains(noun.GroupsOf(before), group) {
			continue
		}
		if _, err := c.Group(s.Ctx(), group); client.CodeOf(err) == apiv1.CodeGroupNotFound {
			s.Note("pool %s: there is no group %s yet; create it with `licet group create %[2]s --user USER`",
				after.Name, group)
		}
	}
}
