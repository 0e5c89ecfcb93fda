package seats

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/pooldef"
	"github.com/licet/licet/internal/humanize"
)

func applyVerb() *cli.Command {
	return command.Verb{
		Name: "apply", Usage: "create or update pools from files", Args: []string{"[FILE...]"}, Run: poolApply,
		BriefInPipes: true,
		Flags: []cli.Flag{
			&cli.StringSliceFlag{
				Name: "filename", Aliases: []string{"f"},
				Usage: "a pool `FILE`, a directory of .yaml, .yml and .json files, or - for standard input",
			},
			command.AllowEmptyFlag(),
			command.DryRunFlag(),
		},
		About: "Each file describes one whole pool, so deleting a line removes the rule or restores the\n" +
			"default. `licet pool show POOL -o yaml` prints the file of an existing pool, and\n" +
			"`licet pool example` explains every field.\n\n" +
			"A new pool is active immediately. A pool that already matches its file is not changed, and\n" +
			"pools without a file are not deleted.\n\n" +
			"Either all pools change or none does, and one pool can take the seats that another gives up.\n" +
			"--dry-run checks the files together in the same way. `licet apply` also takes groups, tokens and\n" +
			"the rest of the configuration.",
	}.Command()
}

// applyStep is the change that makes one pool match its file. `licet pool apply` first tries each step in a dry
// run. It then sends all steps in one request or, if that is not possible, one by one.
type applyStep struct {
	file    string
	lines   command.Lines
	desired apiv1.PoolDefinition
	// current is nil if the pool does not exist yet.
	current *apiv1.Pool
	// result is the response to the dry run, and later to the write. It is nil if nothing changes, or if shortageErr
	// is set.
	result *client.Answer[apiv1.PoolChange]
	// shortageErr is set if the dry run failed for lack of seats, which another step may free.
	shortageErr error
}

// sizeFromContracts is the size of a definition that leaves it to the cluster to size the pool from its contracts.
const sizeFromContracts = 0

func (step *applyStep) poolExists() bool { return step.current != nil }

func poolApply(s *command.Session) error {
	files, err := poolfile.List(s, slices.Concat(s.StringSlice("filename"), s.Args), false)
	if err != nil {
		return err
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	steps, err := readSteps(s, c, files)
	if err != nil {
		return err
	}
	for _, step := range steps {
		existing, err := c.Pool(s.Ctx(), step.desired.Name)
		if err == nil {
			step.current = &existing.Value
		} else if client.CodeOf(err) != apiv1.CodePoolNotFound {
			return step.annotateError(err)
		}
		current := cmp.Or(step.current, new(apiv1.Pool)).Definition
		if err := poolfile.GuardEmptyRules(s, step.file, step.lines, "", step.desired, current); err != nil {
			return err
		}
		step.leaveSizeToContracts(s)
	}
	return applySteps(s, c, steps)
}

// leaveSizeToContracts spares a fixed pool, for which a vendor has sold exactly the number of seats in the file.
func (step *applyStep) leaveSizeToContracts(s *command.Session) {
	if !noun.IsFixed(step.desired) {
		poolfile.LeaveSizeToContracts(s, step.file, &step.desired, cmp.Or(step.current, new(apiv1.Pool)).Definition)
	}
}

// applySteps tries all steps, carries them out unless --dry-run is set, and prints what was done.
func applySteps(s *command.Session, c *client.Client, steps []*applyStep) error {
	// Find out what each step would change on its own.
	for _, step := range steps {
		if err := step.dryRun(s.Ctx(), c); err != nil {
			return step.annotateError(err)
		}
	}
	slices.SortStableFunc(steps, func(a, b *applyStep) int { return cmp.Compare(a.sortRank(), b.sortRank()) })
	// A pool that matches its file can still change, if its size depends on a pool that does.
	changing := slices.DeleteFunc(slices.Clone(steps), func(step *applyStep) bool {
		return !step.hasChanges() && !slices.ContainsFunc(steps, step.dependsOn)
	})
	if len(changing) == 0 || len(changing) == 1 && changing[0].poolExists() {
		// At most one update is needed anyway.
		return applyOneByOne(s, c, steps)
	}
	losses, err := applyBatch(s, c, changing)
	if err == nil {
		return printSteps(s, steps, losses...)
	}
	reason := explainBatchFallback(err)
	if reason == "" {
		return annotateBatchError(changing, err)
	}
	if len(changing) > 1 {
		s.Note("%s, so licet checks and changes the pools one by one. If one of them fails, "+
			"the earlier ones stay changed", reason)
	}
	return applyOneByOne(s, c, steps)
}

func (step *applyStep) hasChanges() bool { return step.result != nil || step.shortageErr != nil }

// dependsOn reports whether another step can change the size of this step's pool. For example, if this pool gets
// whatever remains of a contract, it grows by 5 seats when another pool of that contract shrinks by 5.
func (step *applyStep) dependsOn(other *applyStep) bool {
	// A shared pool is allocated no seats of its own.
	getsRemainingSeats := step.desired.Size == sizeFromContracts && !step.desired.Shared
	if !getsRemainingSeats || !step.poolExists() || !other.hasChanges() {
		return false
	}
	otherContracts := noun.ContractsOf(other.desired)
	if other.poolExists() {
		otherContracts = append(otherContracts, noun.ContractsOf(other.current.Definition)...)
	}
	for _, own := range noun.ContractsOf(step.current.Definition) {
		for _, name := range otherContracts {
			// A file may write "c1" for the contract "acme:c1", so add own's vendor prefix before comparing.
			if noun.QualifyContract(own, name) == own {
				return true
			}
		}
	}
	return false
}

// applyOneByOne sends a request for each step, and stops at the first that fails.
func applyOneByOne(s *command.Session, c *client.Client, steps []*applyStep) error {
	// A step that lacks seats can only succeed if an existing pool changes first. If none does, fail before any write.
	mayFreeSeats := slices.ContainsFunc(steps, func(step *applyStep) bool {
		return step.result != nil && step.poolExists()
	})
	lacksSeats := func(step *applyStep) bool { return step.shortageErr != nil }
	if i := slices.IndexFunc(steps, lacksSeats); i >= 0 && !mayFreeSeats {
		return steps[i].annotateError(steps[i].shortageErr)
	}
	if s.Bool("dry-run") {
		return printSteps(s, steps)
	}
	for i, step := range steps {
		if !step.hasChanges() {
			continue
		}
		var err error
		if step.result, err = step.send(s.Ctx(), c); err != nil {
			return cmp.Or(printSteps(s, steps[:i]), step.annotateError(addRetryAdvice(err, len(steps[i+1:]))))
		}
		step.shortageErr = nil
	}
	return printSteps(s, steps)
}

// sortRank puts the pools that shrink first and the pools that lack seats last, so that seats are freed before
// they are needed.
func (step *applyStep) sortRank() int {
	const (
		freesSeats = iota
		neutral
		needsSeats
	)
	fileSetsSize := step.desired.Size != sizeFromContracts
	switch {
	case step.shortageErr != nil:
		return needsSeats
	case step.poolExists() && fileSetsSize && step.desired.Size < step.current.Definition.Size:
		return freesSeats
	}
	return neutral
}

// dryRun asks the cluster what the step would change, and sets step.result or step.shortageErr. Comparing locally is
// not enough, because the cluster normalises a definition.
func (step *applyStep) dryRun(ctx context.Context, c *client.Client) error {
	if step.poolExists() {
		desired := step.desired
		desired.TrustCallerGroups = cmp.Or(desired.TrustCallerGroups, new(false)) // as in a stored pool
		if bytes.Equal(poolfile.Print(step.current.Definition), poolfile.Print(desired)) {
			return nil // the pool already matches its file
		}
		spellOutRemovals(&step.desired, step.current.Definition)
	}
	answer, err := step.send(client.WithDryRun(ctx), c)
	switch code := client.CodeOf(err); {
	case code == apiv1.CodeContractExhausted, code == apiv1.CodeShareExceeded, code == apiv1.CodeContractInUse:
		step.shortageErr = err
	case err != nil:
		return err
	case !step.poolExists() || poolChanges(step.current.Definition, answer.Value.Pool.Definition) != nil:
		step.result = answer
	}
	return nil
}

// spellOutRemovals explicitly clears the fields that were deleted from the file, because the API keeps their
// values if they are omitted.
func spellOutRemovals(d *apiv1.PoolDefinition, current apiv1.PoolDefinition) {
	if d.Fixed == nil && noun.IsFixed(current) {
		d.Fixed = new(false)
	}
	if d.TrustCallerGroups == nil && noun.TrustsClientGroups(current) {
		d.TrustCallerGroups = new(false)
	}
	if len(d.Guests) == 0 && len(current.Guests) > 0 {
		d.Guests = []apiv1.Guests{}
	}
	if len(d.Seats) == 0 && len(current.Seats) > 0 {
		// Seats lists named resources, such as test rigs. Replace them with resources that have only numbers.
		d.Seats = noun.DefinedResources(*d)
	}
}

func (step *applyStep) send(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
	if !step.poolExists() {
		return pooldef.Create(ctx, c, step.desired)
	}
	return c.ReplacePool(ctx, step.desired, client.IfRevision(step.current.Revision))
}

// annotateError names the step's file in the cluster's error.
func (step *applyStep) annotateError(err error) error {
	if e, ok := errors.AsType[*client.Error](err); ok {
		e.Detail = step.file + ": " + e.Detail
		e.Raw = nil // the node's original JSON lacks the file name
	}
	return err
}

// addRetryAdvice says how to go on after a step has failed. remaining counts the files that were not tried.
func addRetryAdvice(err error, remaining int) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	if e.Code == apiv1.CodeOutcomeUnknown {
		// Applying a file twice is harmless, so no request id is needed.
		e.RequestID = ""
		e.Next = "Apply the file again."
	}
	if remaining > 0 {
		e.Next += " licet stopped here, with " + humanize.Plural(remaining, "file") +
			" left; applying all files again is safe."
	}
	return err
}

var errTooManyPools = fmt.Errorf("more than %d pools change", plain.MaxPoolsAtOnce)

// applyBatch sends all steps in one request, so that all pools change or none does (rule P12), and stores each step's
// result. With --dry-run, it also returns what other pools would lose through the change.
func applyBatch(s *command.Session, c *client.Client, steps []*applyStep) ([]apiv1.PoolLoss, error) {
	if len(steps) > plain.MaxPoolsAtOnce {
		return nil, errTooManyPools
	}
	var items []apiv1.PoolBatchItem
	for _, step := range steps {
		item := apiv1.PoolBatchItem{Definition: step.desired, Create: !step.poolExists()}
		if step.poolExists() {
			item.Revision = step.current.Revision
		}
		items = append(items, item)
	}
	ctx := s.Ctx()
	if s.Bool("dry-run") {
		ctx = client.WithDryRun(ctx)
	}
	answer, err := c.ApplyPools(ctx, items...)
	if err != nil {
		return nil, err
	}
	if len(answer.Value.Pools) != len(steps) {
		return nil, fmt.Errorf("the node's response has %d pools instead of %d", len(answer.Value.Pools), len(steps))
	}
	for i, step := range steps {
		step.result = &client.Answer[apiv1.PoolChange]{Value: answer.Value.Pools[i]}
		step.shortageErr = nil
		if step.poolExists() && poolChanges(step.current.Definition, step.result.Value.Pool.Definition) == nil {
			step.result = nil // the pool has not changed after all
		}
	}
	return answer.Value.Losses, nil
}

// explainBatchFallback says why the steps must be sent one by one. It returns "" if that would not avoid err.
func explainBatchFallback(err error) string {
	if errors.Is(err, errTooManyPools) {
		return err.Error()
	}
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return ""
	}
	_, exceedsLimit := e.Facts["limit"] // Facts are the error's details, by name
	switch {
	case e.Code == apiv1.CodeRouteNotFound:
		return "the node runs an older version"
	case e.Code == apiv1.CodeUnsupported:
		return "the cluster's upgrade is not finalised yet"
	case e.Code == apiv1.CodeBodyTooLarge, e.Code == apiv1.CodeInvalid && exceedsLimit:
		return "the files are too large for one request"
	}
	return ""
}

// annotateBatchError adds the name of the file that made the cluster reject the batch.
func annotateBatchError(steps []*applyStep, err error) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	for _, step := range steps {
		if e.Facts["definition"] == apiv1.Text(step.desired.Name) {
			if len(steps) > 1 {
				e.Detail += " This takes the other files into account. No pool was changed."
			}
			return step.annotateError(err)
		}
	}
	return addRetryAdvice(err, 0)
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
		d, lines, err := poolfile.ReadWithLines(s, file, defaults)
		switch {
		case err != nil:
			errs = append(errs, err)
		case fileByPool[d.Name] != "":
			errs = append(errs, fmt.Errorf("%s: pool %s is already defined in %s", file, d.Name, fileByPool[d.Name]))
		default:
			fileByPool[d.Name] = file
			steps = append(steps, &applyStep{file: file, lines: lines, desired: *d})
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
func printSteps(s *command.Session, steps []*applyStep, losses ...apiv1.PoolLoss) (err error) {
	a := &client.Answer[[]*applyStep]{Value: steps}
	a.DryRun = s.Bool("dry-run")
	list := []stepOutput{}
	var warnings []string
	for _, step := range steps {
		output := stepOutput{Pool: step.desired.Name, File: step.file, Action: "none"}
		switch {
		case !step.poolExists():
			output.Action = "create"
			if step.result != nil { // it is nil if the pool can't be checked yet
				output.Warnings = step.result.Value.Warnings
			}
		case step.shortageErr != nil:
			output.Action = "update"
		case step.result != nil:
			output.Action = "update"
			output.Changes = poolChanges(step.current.Definition, step.result.Value.Pool.Definition)
			output.Warnings = step.result.Value.Warnings
			s.NoteRisks(step.result.Value.AtRisk)
		}
		list = append(list, output)
		warnings = append(warnings, output.Warnings...)
	}
	defer s.PrintWarnings(warnings)
	if a.Raw, err = json.Marshal(map[string]any{"pools": list}); err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, steps []*applyStep) {
		for _, step := range steps {
			step.show(p)
		}
		showLosses(p, losses)
	})
}

func (step *applyStep) show(p *command.Page) {
	name := step.desired.Name
	switch {
	case step.shortageErr != nil:
		f, _ := command.AsFailure(step.shortageErr)
		p.Line("Pool %s can't be checked until the other pools have been changed. With their current settings: %s",
			name, command.Sanitise(f.Detail))
	case !step.poolExists():
		showCreated(p, step.result.Value)
	case step.result == nil:
		p.ConfirmUpdate("pool "+name, nil)
	default:
		update := updateResult{step.result, step.current.Definition}
		update.confirm(p, step.result.Value)
	}
	if step.poolExists() {
		showInactive(p, *step.current)
	}
}
