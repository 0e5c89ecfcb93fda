package seats

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/admin/pooldef"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/internal/display/noun"
)

func applyVerb() *cli.Command {
	return command.Verb{
		Name: "apply", Usage: "create or update pools from files", Args: []string{"[FILE...]"}, Run: poolApply,
		Flags: append([]cli.Flag{
			&cli.StringSliceFlag{
				Name: "filename", Aliases: []string{"f"},
				Usage: "a pool `FILE`, a directory of .yaml, .yml and .json files, or - for standard input",
			},
			command.AllowEmptyFlag(),
			command.DryRunFlag(),
		}, poolfile.ChangeFlags()...),
		About: "Each file describes one whole pool, so deleting a line removes the rule or restores the\n" +
			"default. `licet pool show POOL -o yaml` prints the file of an existing pool, and\n" +
			"`licet pool example` explains every field.\n\n" +
			"A new pool is active immediately, unless you pass --inactive or its file has `inactive: true`.\n" +
			"A pool that you have deactivated stays inactive, and pools without a file are not deleted.\n" +
			"In CI, licet rejects the job of a pipeline if a later pipeline has already applied the files.\n\n" +
			"Either all pools change or none does, and one pool can take the seats that another gives up.\n" +
			"--dry-run checks the files together in the same way. `licet apply` also takes groups, tokens and\n" +
			"the rest of the configuration.",
	}.Command()
}

// actionKeep is fsm.ActionKeep, which the desktop program must not import.
const actionKeep = "keep"

// applyStep is a pool's file, and what applying it does.
type applyStep struct {
	file    string
	lines   command.Lines
	desired apiv1.PoolDefinition
	// state says whether the file activates or deactivates the pool. It has no definition.
	state apiv1.PoolConfiguration
	// current is nil if the pool does not exist yet.
	current *apiv1.Pool
	// result is nil if the pool already matches its file.
	result *apiv1.PoolChange
	// changes are those of an existing pool.
	changes []noun.Change
	// staysInactive is set if the pool is inactive, although its file doesn't say so.
	staysInactive bool
}

// poolApply sends the request of `licet apply`, with only pools in it (rule G1).
func poolApply(s *command.Session) error {
	var change apiv1.ConfigurationChange
	inputs := slices.Concat(s.StringSlice("filename"), s.Args)
	list, err := poolfile.List(s, inputs, false)
	if err := cmp.Or(err, poolfile.ReadChangeFlags(s, &change, inputs)); err != nil {
		return err
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	steps, err := readSteps(s, c, list.Files)
	if err != nil {
		return err
	}

	for _, step := range steps {
		if err := step.readPool(s, c); err != nil {
			return err
		}
		pool := step.state
		pool.Definition = step.desired
		change.Define.Pools = append(change.Define.Pools, pool)
	}

	answer, err := c.Configure(client.WithDryRun(s.Ctx()), change)
	isChange := func(x apiv1.ObjectChange) bool { return x.Action != actionKeep }
	if err == nil && !s.Bool("dry-run") &&
		(slices.ContainsFunc(answer.Value.Changes, isChange) || answer.Value.Recorded > 0) {
		answer, err = c.Configure(s.Ctx(), change)
	}
	if err != nil {
		return explainApplyError(steps, err)
	}

	for _, x := range answer.Value.Changes {
		steps[x.Position-1].setResult(x)
	}
	for _, x := range answer.Value.FormerNames {
		step := steps[x.Position-1]
		poolfile.LocateFormerName(answer.Value.Warnings, x, step.file, step.lines, "", step.desired)
	}
	return printSteps(s, steps, answer.Value.Warnings)
}

// readPool reads the pool that the file replaces, if any, and checks the file against it.
func (step *applyStep) readPool(s *command.Session, c *client.Client) error {
	existing, err := c.Pool(s.Ctx(), step.desired.Name)
	switch code := client.CodeOf(err); {
	case err == nil:
		step.current = &existing.Value
	case code == apiv1.CodePoolNotFound:
	case code == apiv1.CodeForbidden:
		// A hosted customer isn't told whether a pool is missing or belongs to somebody else. In the second case, the
		// cluster rejects the file.
	default:
		return step.annotateError(err)
	}

	step.leaveSizeToContracts(s)
	current := cmp.Or(step.current, new(apiv1.Pool)).Definition
	if step.desired.Follow == nil && noun.FollowsContracts(current) && hasSameSeats(step.desired, current) {
		step.desired.Follow = new(true) // the file may be from before pools could follow their contracts
	}
	return poolfile.GuardEmptyRules(s, step.file, step.lines, "", step.desired, current)
}

func hasSameSeats(file, current apiv1.PoolDefinition) bool {
	// A file may write "c1" for the contract "acme:c1".
	sameContract := func(name, own string) bool { return name == own || noun.QualifyContract(own, name) == own }
	anyRules := func(_, _ apiv1.PoolProduct) bool { return true }
	return file.Size == current.Size && maps.EqualFunc(file.Products, current.Products, anyRules) &&
		slices.EqualFunc(noun.ContractsOf(file), noun.ContractsOf(current), sameContract)
}

// leaveSizeToContracts spares a fixed pool, for which a vendor has sold exactly the number of seats in the file.
func (step *applyStep) leaveSizeToContracts(s *command.Session) {
	if !noun.IsFixed(step.desired) {
		poolfile.LeaveSizeToContracts(s, step.file, &step.desired, cmp.Or(step.current, new(apiv1.Pool)).Definition)
	}
}

func (step *applyStep) setResult(x apiv1.ObjectChange) {
	step.staysInactive = x.Kept != nil
	if x.Action == actionKeep {
		return
	}

	// The response has no pool if the file only activates or deactivates it.
	step.result = cmp.Or(x.Pool, &apiv1.PoolChange{Pool: apiv1.Pool{Definition: step.desired}, Warnings: x.Warnings})
	if x.Pool != nil && step.current != nil {
		step.changes = poolChanges(step.current.Definition, x.Pool.Pool.Definition)
	}
	for _, field := range x.Fields {
		if field.Field == "active" && step.current != nil {
			step.changes = append(step.changes, noun.Change{Field: field.Field, Old: field.Before, New: field.After})
		}
	}
}

// annotateError names the step's file in the cluster's error.
func (step *applyStep) annotateError(err error) error {
	if e, ok := errors.AsType[*client.Error](err); ok {
		e.Detail = step.file + ": " + e.Detail
		e.Raw = nil // the node's original JSON lacks the file name
	}
	return err
}

// explainApplyError adds the file that made the cluster reject the request, or corrects the cluster's advice.
func explainApplyError(steps []*applyStep, err error) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	e.Raw = nil // the node's original JSON lacks what is added here
	position, _ := e.Facts["position"].Int()
	_, exceedsLimit := e.Facts["limit"]

	switch {
	case e.Code == apiv1.CodeOutcomeUnknown:
		e.RequestID, e.Next = "", "Apply the files again." // that is harmless, so no request id is needed
	case e.Code == apiv1.CodeBodyTooLarge, e.Code == apiv1.CodeInvalid && exceedsLimit:
		e.Next = "Nothing was changed. Apply fewer files at a time."
	case 0 < position && position <= int64(len(steps)):
		if len(steps) > 1 {
			e.Detail += " This takes the other files into account. No pool was changed."
		}
		return steps[position-1].annotateError(err)
	}
	return err
}

// readSteps parses each file into a step. It reports the errors of all files at once.
func readSteps(s *command.Session, c *client.Client, files []string) (steps []*applyStep, err error) {
	defaults, err := pooldef.Defaults(s.Ctx(), c)
	if err != nil {
		return nil, err
	}
	var errs []error
	fileByPool := map[string]string{}
	for _, file := range files {
		pool, lines, err := poolfile.ReadWithLines(s, file, defaults)
		switch d := pool.Definition; {
		case err != nil:
			errs = append(errs, err)
		case fileByPool[d.Name] != "":
			errs = append(errs, fmt.Errorf("%s: pool %s is already defined in %s", file, d.Name, fileByPool[d.Name]))
		default:
			fileByPool[d.Name] = file
			state := apiv1.PoolConfiguration{Inactive: pool.Inactive, Active: pool.Active}
			steps = append(steps, &applyStep{file: file, lines: lines, desired: d, state: state})
		}
	}
	if errs != nil {
		return nil, command.Usagef("Nothing was changed. `licet pool example` prints a pool file with every field.",
			"%v", errors.Join(errs...))
	}
	return steps, nil
}

type stepOutput struct {
	Pool string `json:"pool"`
	File string `json:"file"`
	// Action is create, update or none.
	Action   string        `json:"action"`
	Changes  []noun.Change `json:"changes,omitempty"`
	Warnings []string      `json:"warnings,omitempty"`
}

// printSteps prints what each step did or would do. It wraps the steps in an Answer, whose Raw is the JSON output.
func printSteps(s *command.Session, steps []*applyStep, moreWarnings []string) (err error) {
	// The pools that give up seats come first.
	rank := func(step *applyStep) int {
		if step.current != nil && step.desired.Size != 0 && step.desired.Size < step.current.Definition.Size {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(steps, func(a, b *applyStep) int { return rank(a) - rank(b) })

	list := []stepOutput{}
	var warnings []string
	for _, step := range steps {
		output := stepOutput{Pool: step.desired.Name, File: step.file, Action: "none", Changes: step.changes}
		if step.result != nil {
			output.Action, output.Warnings = "update", step.result.Warnings
			s.NoteRisks(step.result.AtRisk)
		}
		if step.current == nil {
			output.Action = "create"
		}
		list = append(list, output)
		warnings = append(warnings, output.Warnings...)
	}
	defer s.PrintWarnings(append(warnings, moreWarnings...))

	a := &client.Answer[[]*applyStep]{Value: steps}
	a.DryRun = s.Bool("dry-run")
	if a.Raw, err = json.Marshal(map[string]any{"pools": list}); err != nil {
		return err
	}
	return s.PrintAnswer(a, func(p *command.Page, steps []*applyStep) {
		for _, step := range steps {
			step.show(p)
		}
	})
}

func (step *applyStep) show(p *command.Page) {
	if step.current == nil && step.result != nil {
		showNewPool(p, step.result.Pool)
	} else {
		p.ConfirmUpdate("pool "+step.desired.Name, step.changes)
	}
	if step.result != nil {
		showEffects(p, *step.result)
	}

	if step.state.Inactive {
		p.SafeLine("The pool is inactive. To activate it, delete `inactive: true` from %s, and apply the file again.",
			step.file)
	} else if step.staysInactive {
		showInactive(p, step.desired.Name)
	}
}
