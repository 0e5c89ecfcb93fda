package seats

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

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
		Name:  "update",
		Usage: "change a pool's size, products, reservations or access rules",
		Args:  []string{"POOL"},
		Run:   poolUpdate,
		Flags: command.ReplaceFlags(append(poolChangeFlags(),
			command.StringFlag("undo", "undo the change `ENTRY` of the pool's history, or the latest with --undo last"),
			command.BoolFlag("allow-empty", "accept removing the last entry of an allow list, which admits everybody"),
		)...),
		About: "Settings that you don't pass stay unchanged. licet shows the old and the new values.\n" +
			"--dry-run also lists the users who have a seat now but would be denied one after the change.\n" +
			"To admit a contractor until a date, use --guest, and then `licet person block USER --after DATE`.\n" +
			"For settings that have no flag, use `licet pool edit`.",
	}.Command()
}

func poolChangeFlags() []cli.Flag {
	return append(poolfile.Flags(),
		command.RepeatedFlag("remove-product", "stop serving `PRODUCT`"),
		&cli.BoolFlag{
			Name:     "replace-products",
			Category: poolfile.Topic,
			Usage:    "remove the products that --product doesn't name",
		})
}

func poolUpdate(s *command.Session) error {
	isChange := func(flag string) bool { return flag != "dry-run" }
	hasChanges := slices.ContainsFunc(s.LocalFlagNames(), isChange)
	if isPoolFile(s.Args[0]) && !hasChanges {
		return notAPoolError(s, "update")
	}
	pool, err := poolName(s)
	if err != nil {
		return err
	}
	if s.IsSet("undo") {
		return poolUndo(s, pool)
	}
	if !hasChanges {
		return s.Usagef("nothing to change; pass a flag, or run `licet pool edit %s` to open the pool in an editor",
			pool)
	}
	return applyFlagsToPool(s, pool)
}

func applyFlagsToPool(s *command.Session, pool string) error {
	capCouldHelp := false
	var uncapped []string
	err := updatePool(s, pool, func(_ *client.Client, current apiv1.Pool) (apiv1.PoolDefinition, error) {
		uncapped = zeroCapsWithoutEffect(s, current.Definition)
		err := poolfile.FromFlags(s, &current.Definition)
		countsSeats := current.Units == "" // and not units that all of its products draw on
		capCouldHelp = countsSeats && len(current.Definition.Products) > 1
		return current.Definition, err
	}, showPoolChange)
	if err == nil && len(uncapped) > 0 {
		s.PrintWarnings([]string{noun.NoCapWarning(pool, uncapped)})
	}
	if capCouldHelp {
		return adviseOnRemainingSeats(err, func(product, free string) string {
			return "Cap the product with `--product " + product + "=" + free + "`, or ask the vendor for more."
		})
	}
	return err
}

// zeroCapsWithoutEffect returns the products that have no cap, and that --product gives a cap of 0. The cluster sees no
// change in them, so it can't warn as it does when a cap is removed.
func zeroCapsWithoutEffect(s *command.Session, d apiv1.PoolDefinition) (products []string) {
	for _, text := range command.SplitItems(s.StringSlice("product")) {
		if name, isZero := strings.CutSuffix(text, "=0"); isZero && d.Products[name].Cap == 0 {
			products = append(products, name)
		}
	}
	return products
}

// updateResult is the answer to an update of a pool, with the definition that it has replaced.
type updateResult struct {
	*client.Answer[apiv1.PoolChange]
	before apiv1.PoolDefinition
}

func (u *updateResult) changes() []noun.Change { return poolChanges(u.before, u.Value.Pool.Definition) }

// poolChanges compares two definitions. It first fills in the defaults of optional fields, so that an omitted field
// doesn't differ from one that is set to its default.
func poolChanges(before, after apiv1.PoolDefinition) []noun.Change {
	before.Seats, after.Seats = slices.Clone(before.Seats), slices.Clone(after.Seats)
	renames := applyRenames(before.Seats, after.Seats)
	for _, d := range []*apiv1.PoolDefinition{&before, &after} {
		for i := range d.Seats {
			d.Seats[i].ID = 0 // only licet reads it
		}
		d.Follow = new(noun.FollowsContracts(*d))
		d.Fixed = new(noun.IsFixed(*d))
		d.TrustCallerGroups = new(noun.TrustsClientGroups(*d))
	}
	return append(renames, noun.Changes(before, after)...)
}

// applyRenames gives the resources in before the names that they have in after, and returns those changes.
func applyRenames(before, after []apiv1.OwnSeat) (renames []noun.Change) {
	for i, old := range before {
		j := slices.IndexFunc(after, func(x apiv1.OwnSeat) bool { return x.ID == old.ID && x.ID != 0 })
		if j >= 0 && after[j].Name != old.Name {
			field := "seats." + noun.Resource{OwnSeat: old}.Title() + ".name"
			renames = append(renames, noun.Change{Field: field, Old: old.Name, New: after[j].Name})
			before[i].Name = after[j].Name
		}
	}
	return renames
}

// poolAttempts is how often licet tries to read and change a pool that somebody else keeps changing.
const poolAttempts = 5

// updatePool reads a pool, and replaces its definition with the one that change returns (rule E4). After a
// concurrent update it tries again, unless the user has given a revision or a request id. details is as for
// sendAndPrint.
func updatePool(
	s *command.Session, pool string, change func(*client.Client, apiv1.Pool) (apiv1.PoolDefinition, error),
	details func(*command.Page, apiv1.PoolChange),
) error {
	revision, err := s.IDFlag("if-revision")
	if err != nil {
		return err
	}
	var update updateResult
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
	return update.sendAndPrint(s, send, details)
}

// deepCopy copies a definition that was decoded from the cluster's response.
func deepCopy(d apiv1.PoolDefinition) (copied apiv1.PoolDefinition) {
	text, _ := json.Marshal(d)        // a value that was decoded from JSON can be encoded again
	_ = json.Unmarshal(text, &copied) // the text was just encoded from the same type
	return copied
}

// sendAndPrint calls send, which also sets u.before, and prints the old and the new values. details prints
// -o wide instead.
func (u *updateResult) sendAndPrint(
	s *command.Session, send func(context.Context, *client.Client) (*client.Answer[apiv1.PoolChange], error),
	details func(*command.Page, apiv1.PoolChange),
) (err error) {
	if u.Answer, err = s.ChangeFunc(send).Send(); err != nil {
		return err
	}
	s.NoteChanges(u.changes())
	s.NoteRisks(u.Value.AtRisk)
	defer s.PrintWarnings(u.Value.Warnings)
	return s.PrintAnswer(u.Answer, command.BriefOrDetailed(u.confirm, details))
}

func (u *updateResult) confirm(p *command.Page, change apiv1.PoolChange) {
	p.ConfirmUpdate("pool "+change.Pool.Definition.Name, u.changes())
	showEffects(p, change)
}

const editHeader = `# Save this file and close the editor to update the pool. Deleting a line removes the rule or restores the default.
# "licet pool example" explains every field.
`

func editVerb() *cli.Command {
	return command.Verb{
		Name: "edit", Usage: "open a pool's file in your editor, and apply your changes", Args: []string{"POOL"},
		Flags: []cli.Flag{command.DryRunFlag()}, Run: command.WithArg(poolName, poolEdit),
		About: "The editor is $VISUAL, $EDITOR or vi (on Windows, Notepad). If the changes can't be applied,\n" +
			"licet keeps the file and tells you where.",
	}.Command()
}

// poolEdit writes a pool to a temporary file (the draft), opens the editor, and applies the result. It keeps the draft
// if it has changes that were not applied.
func poolEdit(s *command.Session, pool string) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	current, err := c.Pool(s.Ctx(), pool)
	if err != nil {
		return err
	}
	original := append([]byte(editHeader), poolfile.Print(current.Value.Definition)...)
	file, err := writeDraft(pool, original)
	if err != nil {
		return err
	}
	err = runEditor(s, file)
	if err == nil {
		err = applyDraft(s, c, file, &current.Value)
	}
	edited, _ := os.ReadFile(file) // a file that is gone has nothing to keep
	applied := err == nil && !s.Bool("dry-run")
	hasChanges := len(edited) > 0 && !bytes.Equal(edited, original)
	switch {
	case applied || !hasChanges:
		_ = os.Remove(file) // it is a temporary file
	case client.CodeOf(err) == apiv1.CodePoolChanged:
		// Applying the file would undo the change that somebody else has made meanwhile.
		s.Note("your changes are in %s. Run `licet pool edit %s` again, and copy them from there", file, pool)
	default:
		s.Note("your changes are in %s. To apply them later, run `licet pool apply -f %[1]s`", file)
	}
	return err
}

func writeDraft(pool string, text []byte) (string, error) {
	f, err := os.CreateTemp("", "licet-"+pool+"-*.yaml")
	if err != nil {
		return "", err
	}
	_, err = f.Write(text)
	return f.Name(), errors.Join(err, f.Close())
}

func runEditor(s *command.Session, file string) error {
	editor := cmp.Or(s.Getenv("VISUAL"), s.Getenv("EDITOR"), command.DefaultEditor)
	// The variable may have arguments, as in "code --wait". Ctrl-C belongs to the editor.
	c := s.Shell(context.WithoutCancel(s.Ctx()), editor, file)
	c.Stdin = s.In
	c.Stdout = s.Out
	c.Stderr = s.Err
	if err := c.Run(); err != nil {
		return command.Usagef("Set EDITOR to your editor, such as nano.",
			"%s: the editor %.80q failed (%v), so nothing was changed", s.Name(), editor, err)
	}
	return nil
}

// applyDraft applies the edited file, unless somebody else has changed the pool meanwhile. opened is the pool as it
// was when the editor started.
func applyDraft(s *command.Session, c *client.Client, file string, opened *apiv1.Pool) error {
	steps, err := readSteps(s, c, []string{file})
	if err != nil {
		return err
	}
	if name := opened.Definition.Name; steps[0].desired.Name != name {
		return s.Usagef("pool %s can't be renamed, so nothing was changed", name)
	}
	step := steps[0]
	poolfile.NoteIgnoredState(s, file, step.state)
	step.current, step.state = opened, apiv1.PoolConfiguration{}
	step.staysInactive = opened.State == apiv1.PoolStateInactive
	if noun.FollowsContracts(opened.Definition) {
		// The pool takes its size from its contracts. `licet pool apply` would ignore the size in a file, which may be
		// outdated. This draft is current, so a changed size or a deleted `follow` line is deliberate. A missing
		// line must become an explicit false, or the cluster would keep the old setting.
		step.desired.Follow = new(noun.FollowsContracts(step.desired))
	} else {
		step.leaveSizeToContracts(s)
	}
	if err := step.replacePool(s, c); err != nil {
		return step.annotateError(err)
	}
	return printSteps(s, steps, nil)
}

// replacePool changes the pool by hand, unless the draft is as it was opened.
func (step *applyStep) replacePool(s *command.Session, c *client.Client) error {
	noun.SpellOutRemovals(&step.desired, step.current.Definition)
	ctx, err := s.WriteContext()
	if err != nil || bytes.Equal(poolfile.Print(step.current.Definition), poolfile.Print(step.desired)) {
		return err
	}

	answer, err := c.ReplacePool(ctx, step.desired, client.IfRevision(step.current.Revision))
	if err != nil {
		return err
	}
	step.changes = poolChanges(step.current.Definition, answer.Value.Pool.Definition)
	if step.changes != nil {
		step.result = &answer.Value
	}
	return nil
}

func moveSeatsVerb() *cli.Command {
	return command.Verb{
		Name: "move-seats", Usage: "move seats of a product to another pool of the same contract",
		Args: []string{"N", "PRODUCT", "POOL"}, Run: moveSeats,
		Flags: command.WriteFlags(
			command.StringFlag("from", "take the seats from `POOL` (default: the contract's unallocated seats)")),
		About: "Either both pools change or neither does, and nobody loses a seat that is in use. In a pool\n" +
			"with several products, licet sets caps so that the other products keep their number of seats.\n" +
			"For pools that count units, PRODUCT is the product that grants the units.",
	}.Command()
}

func moveSeats(s *command.Session) error {
	count, countErr := s.ParseNumber("N", s.Args[0], 1, signed.MaxQuantity)
	product := s.Args[1]
	move := apiv1.SeatMove{From: s.String("from"), To: s.Args[2], Seats: count}
	namesErr := s.CheckArgs(signed.CheckName("PRODUCT", product), signed.CheckName("POOL", move.To))
	if err := cmp.Or(countErr, namesErr, s.CheckFlag("from", signed.CheckName)); err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolList], error) {
		return c.MoveSeats(ctx, product, move)
	}
	return s.ChangeFunc(send).Print(func(p *command.Page, changed apiv1.PoolList) {
		var rows [][]any
		for _, pool := range changed.Pools {
			used, size := noun.ProductUsage(pool, product)
			rows = append(rows, []any{
				pool.Definition.Name, product, noun.FormatAmount(pool, size), used,
				pool.Use.Waiting,
			})
		}
		p.Table([]string{"POOL", "PRODUCT", "HAS|CAPACITY", "USED", "WAITING"}, rows)
		s.PrintWarnings(changed.Warnings)
	})
}

func addContractVerb() *cli.Command {
	return command.Verb{
		Name: "add-contract", Usage: "add the seats of another purchase to a pool", Args: []string{"POOL", "CONTRACT"},
		Flags: command.ReplaceFlags(
			command.StringFlag("size", "set the pool's size to `N` seats, and leave its caps unchanged")),
		About: "The pool and its caps grow by the contract's seats that are not allocated to other pools.\n" +
			"If the contract has not started yet, its seats count from its start date. If it starts just as\n" +
			"the pool expires, it takes over as a renewal, and the pool's size stays the same.",
		Run: changeContracts(func(s *command.Session, c *client.Client, pool apiv1.Pool) (apiv1.PoolDefinition, error) {
			if d := pool.Definition; s.IsSet("size") {
				d.MoreContracts = append(d.MoreContracts, s.Args[1])
				return d, nil
			}
			contract, err := c.Contract(s.Ctx(), noun.QualifyContract(pool.Definition.Contract, s.Args[1]))
			if err != nil {
				return pool.Definition, err
			}
			return noun.WithContract(pool, contract.Value), nil
		}),
	}.Command()
}

func removeContractVerb() *cli.Command {
	return command.Verb{
		Name: "remove-contract", Usage: "remove a contract from a pool", Args: []string{"POOL", "CONTRACT"},
		Flags: command.ReplaceFlags(
			command.StringFlag("size", "set the pool's size to `N` seats (default: what it can grant now)")),
		About: "Seats in use move to the pool's other contracts. If those contracts don't have enough free\n" +
			"seats, the command fails and changes nothing. A pool that follows its contracts loses the\n" +
			"contract's seats, and stops following.",
		Run: changeContracts(func(s *command.Session, _ *client.Client, pool apiv1.Pool) (apiv1.PoolDefinition, error) {
			d, err := noun.WithoutContract(pool, s.Args[1], time.Now())
			return d, s.CheckArgs(err)
		}),
	}.Command()
}

// changeContracts returns an action that updates a pool with the definition that change returns, and applies --size.
func changeContracts(
	change func(*command.Session, *client.Client, apiv1.Pool) (apiv1.PoolDefinition, error),
) func(*command.Session) error {
	return command.WithArg(poolName, func(s *command.Session, pool string) error {
		size, sizeErr := s.Number("size", 1, signed.MaxQuantity)
		if err := cmp.Or(s.CheckArgs(signed.CheckContractName("CONTRACT", s.Args[1])), sizeErr); err != nil {
			return err
		}
		return updatePool(s, pool, func(c *client.Client, current apiv1.Pool) (apiv1.PoolDefinition, error) {
			d, err := change(s, c, current)
			d.Size = cmp.Or(size, d.Size)
			return d, err
		}, showPoolChange)
	})
}
