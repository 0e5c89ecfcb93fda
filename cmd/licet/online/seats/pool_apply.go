package seats

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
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
			command.DryRunFlag(),
		},
		About: "Each file describes one whole pool, so deleting a line removes the rule or restores the\n" +
			"default. `licet pool show POOL -o yaml` prints the file of an existing pool, and\n" +
			"`licet pool example` explains every field.\n\n" +
			"A new pool is active immediately. A pool that already matches its file is not changed, and\n" +
			"pools without a file are not deleted.\n\n" +
			"Either all pools change or none does, and one pool can take the seats that another gives up.\n" +
			"--dry-run checks the files together in the same way.",
	}.Command()
}

// applyStep is the change that makes one pool match its file. `licet pool apply` first tries each step in a dry
// run. It then sends all steps in one request or, if that is not possible, one by one.
type applyStep struct {
	file    string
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

func (step *applyStep) createsPool() bool { return !step.poolExists() }

func poolApply(s *command.Session) error {
	files, err := expandPoolFiles(s, slices.Concat(s.StringSlice("filename"), s.Args))
	if err != nil {
		return err
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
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
		step.leaveSizeToContracts(s)
	}
	return applySteps(s, c, steps)
}

// leaveSizeToContracts ignores the file's size if the pool follows its contracts, which means that it grows with each
// purchase. Otherwise a file that is older than the last purchase would shrink the pool again (rule P11).
//
// The exception is a fixed pool, for which a vendor has sold exactly the number of seats in the file.
func (step *applyStep) leaveSizeToContracts(s *command.Session) {
	if !noun.FollowsContracts(step.desired) || noun.IsFixed(step.desired) || step.desired.Size == sizeFromContracts {
		return
	}
	alreadyHasSize := step.poolExists() && noun.FollowsContracts(step.current.Definition) &&
		step.current.Definition.Size == step.desired.Size
	if !alreadyHasSize {
		s.Note("%s: licet ignores `size: %d`, because pool %s follows its contracts. To set the size, "+
			"write `follow: false`", step.file, step.desired.Size, step.desired.Name)
	}
	step.desired.Size = sizeFromContracts
}

// applySteps tries all steps, carries them out unless --dry-run is set, and prints what was done.
func applySteps(s *command.Session, c *client.Client, steps []*applyStep) error {
	if err := dryRunSteps(s, c, steps); err != nil {
		return err
	}
	slices.SortStableFunc(steps, func(a, b *applyStep) int { return cmp.Compare(a.sortRank(), b.sortRank()) })
	changing := selectChangingSteps(steps)
	isSingleUpdate := len(changing) == 1 && changing[0].poolExists()
	if len(changing) == 0 || isSingleUpdate {
		// At most one write is needed anyway.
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

// dryRunSteps finds out what each step would change on its own, and warns of groups that the cluster doesn't know.
func dryRunSteps(s *command.Session, c *client.Client, steps []*applyStep) error {
	for _, step := range steps {
		if err := step.dryRun(s.Ctx(), c); err != nil {
			return step.annotateError(err)
		}
		var before apiv1.PoolDefinition
		if step.poolExists() {
			before = step.current.Definition
		}
		noteUnknownGroups(s, c, before, step.desired)
	}
	return nil
}

// selectChangingSteps returns the steps that must be sent. A pool that matches its file can still change, if its size
// depends on a pool that does.
func selectChangingSteps(steps []*applyStep) []*applyStep {
	changing := make([]*applyStep, 0, len(steps))
	for _, step := range steps {
		if step.hasChanges() || slices.ContainsFunc(steps, step.dependsOn) {
			changing = append(changing, step)
		}
	}
	return changing
}

func (step *applyStep) hasChanges() bool { return step.result != nil || step.shortageErr != nil }

// dependsOn reports whether another step can change the size of this step's pool. For example, if this pool gets
// whatever remains of a contract, it grows by 5 seats when another pool of that contract shrinks by 5.
func (step *applyStep) dependsOn(other *applyStep) bool {
	// A shared pool is allocated no seats of its own.
	getsRemainingSeats := step.desired.Size == sizeFromContracts && !step.desired.Shared
	if !getsRemainingSeats || step.createsPool() || !other.hasChanges() {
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
			done, remaining := steps[:i], steps[i+1:]
			printErr := printSteps(s, done)
			return cmp.Or(printErr, step.annotateError(addRetryAdvice(err, len(remaining))))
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
		if bytes.Equal(poolfile.Print(step.current.Definition), poolfile.Print(withExplicitTrust(step.desired))) {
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
	case step.createsPool() || poolChanges(step.current.Definition, answer.Value.Pool.Definition) != nil:
		step.result = answer
	}
	return nil
}

// withExplicitTrust sets an omitted TrustCallerGroups to false, so that a file compares equal to the stored pool.
func withExplicitTrust(d apiv1.PoolDefinition) apiv1.PoolDefinition {
	d.TrustCallerGroups = cmp.Or(d.TrustCallerGroups, new(false))
	return d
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
	if len(d.Seats) == 0 && len(current.Seats) > 0 {
		// Seats lists named resources, such as test rigs. Replace them with resources that have only numbers.
		d.Seats = noun.DefinedResources(*d)
	}
}

func (step *applyStep) send(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
	if step.createsPool() {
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

// addRetryAdvice says how to go on after a step has failed.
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
