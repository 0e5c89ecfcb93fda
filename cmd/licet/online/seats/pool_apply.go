package seats

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/pooldef"
)

func applyVerb() *cli.Command {
	return command.Verb{
		Name: "apply", Usage: "create or update pools from files", Args: []string{"[FILE...]"}, Run: poolApply, New: true,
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

// step brings one pool in line with its file.
type step struct {
	file   string
	wanted apiv1.PoolDefinition
	// current is nil if the pool does not exist yet.
	current *apiv1.Pool
	// result is that of the dry run, and later of the write. It is nil if nothing changes, or if the step waits.
	result *client.Answer[apiv1.PoolChange]
	// waits is the refusal of a dry run for lack of seats, which another step may free.
	waits error
}

func poolApply(s *command.Session) error {
	files, err := poolFiles(s, slices.Concat(s.StringSlice("filename"), s.Args))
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
	for _, x := range steps {
		now, err := c.Pool(s.Ctx(), x.wanted.Name)
		if err == nil {
			x.current = &now.Value
		} else if client.CodeOf(err) != apiv1.CodePoolNotFound {
			return x.blame(err)
		}
		x.leaveSizeToContracts(s)
	}
	return applySteps(s, c, steps)
}

// leaveSizeToContracts ignores the size in a following pool's file, which may be older than the last purchase (rule
// P11). The size of a fixed pool is what the vendor has sold, so it counts.
func (x *step) leaveSizeToContracts(s *command.Session) {
	if !noun.FollowsContracts(x.wanted) || noun.IsFixed(x.wanted) || x.wanted.Size == 0 {
		return
	}
	if x.current == nil || !noun.FollowsContracts(x.current.Definition) || x.current.Definition.Size != x.wanted.Size {
		s.Note("%s: licet ignores `size: %d`, because pool %s follows its contracts. To set the size, "+
			"write `follow: false`", x.file, x.wanted.Size, x.wanted.Name)
	}
	x.wanted.Size = 0
}

// poolFiles replaces directories by their files.
func poolFiles(s *command.Session, names []string) (files []string, err error) {
	if len(names) == 0 {
		return nil, s.Usagef("-f FILE is missing")
	}
	for _, name := range names {
		if info, err := os.Stat(name); err != nil || !info.IsDir() {
			files = append(files, name)
			continue
		}
		entries, err := os.ReadDir(name)
		if err != nil {
			return nil, s.Usagef("%v", command.PathError(err))
		}
		entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool {
			return e.IsDir() || !hasPoolExtension(e.Name()) || strings.HasPrefix(e.Name(), ".")
		})
		if len(entries) == 0 {
			return nil, s.Usagef("the directory %s has no .yaml, .yml or .json file", name)
		}
		for _, e := range entries {
			files = append(files, filepath.Join(name, e.Name()))
		}
	}
	return files, nil
}

// readSteps reports the mistakes of all files at once.
func readSteps(s *command.Session, c *client.Client, files []string) (steps []*step, err error) {
	defaults, err := pooldef.Defaults(s.Ctx(), c)
	if err != nil {
		return nil, err
	}
	var mistakes []error
	fileOf := map[string]string{}
	for _, file := range files {
		d, err := poolfile.Read(s, file, defaults)
		switch {
		case err != nil:
			mistakes = append(mistakes, err)
		case fileOf[d.Name] != "":
			mistakes = append(mistakes,
				fmt.Errorf("%s: pool %s is already defined in %s", file, d.Name, fileOf[d.Name]))
		default:
			fileOf[d.Name] = file
			steps = append(steps, &step{file: file, wanted: *d})
		}
	}
	if mistakes != nil {
		return nil, command.Usagef("Nothing was changed. `licet pool example` prints a pool file with every field.",
			"%v", errors.Join(mistakes...))
	}
	return steps, nil
}

// applySteps tries all steps, carries them out unless this is a dry run, and prints what was done.
func applySteps(s *command.Session, c *client.Client, steps []*step) error {
	for _, x := range steps {
		if err := x.try(s.Ctx(), c); err != nil {
			return x.blame(err)
		}
		noteUnknownGroups(s, c, cmp.Or(x.current, new(apiv1.Pool)).Definition, x.wanted)
	}
	slices.SortStableFunc(steps, func(a, b *step) int { return cmp.Compare(a.turn(), b.turn()) })
	changing := slices.DeleteFunc(slices.Clone(steps), func(x *step) bool {
		return !x.changes() && !slices.ContainsFunc(steps, x.dependsOn)
	})
	if len(changing) == 0 || len(changing) == 1 && changing[0].current != nil {
		// At most one write is needed anyway.
		return applyInTurn(s, c, steps)
	}
	losses, err := applyTogether(s, c, changing)
	if err == nil {
		return printSteps(s, steps, losses...)
	}
	reason := whyNotTogether(err)
	if reason == "" {
		return blameAmong(changing, err)
	}
	if len(changing) > 1 {
		s.Note("%s, so licet checks and changes the pools one by one. If one of them fails, "+
			"the earlier ones stay changed", reason)
	}
	return applyInTurn(s, c, steps)
}

func (x *step) changes() bool { return x.result != nil || x.waits != nil }

// dependsOn reports whether x is a following pool that is allocated the seats which another step leaves.
func (x *step) dependsOn(other *step) bool {
	if x.wanted.Size != 0 || x.wanted.Shared || x.current == nil || !other.changes() {
		return false
	}
	theirs := noun.ContractsOf(other.wanted)
	if other.current != nil {
		theirs = append(theirs, noun.ContractsOf(other.current.Definition)...)
	}
	return slices.ContainsFunc(noun.ContractsOf(x.current.Definition), func(own string) bool {
		return slices.ContainsFunc(theirs, func(name string) bool { return noun.QualifyContract(own, name) == own })
	})
}

var errTooManyPools = fmt.Errorf("more than %d pools change", plain.MaxPoolsAtOnce)

// applyTogether sends all steps in one request (rule P12), and returns what a dry run says that other pools would lose.
func applyTogether(s *command.Session, c *client.Client, steps []*step) ([]apiv1.PoolLoss, error) {
	if len(steps) > plain.MaxPoolsAtOnce {
		return nil, errTooManyPools
	}
	var items []apiv1.PoolBatchItem
	for _, x := range steps {
		item := apiv1.PoolBatchItem{Definition: x.wanted, Create: x.current == nil}
		if x.current != nil {
			item.Revision = x.current.Revision
		}
		items = append(items, item)
	}
	ctx := s.Ctx()
	if s.Bool("dry-run") {
		ctx = client.WithDryRun(ctx)
	}
	a, err := c.ApplyPools(ctx, items...)
	if err != nil {
		return nil, err
	}
	if len(a.Value.Pools) != len(steps) {
		return nil, fmt.Errorf("the node's response has %d pools instead of %d", len(a.Value.Pools), len(steps))
	}
	for i, x := range steps {
		x.result = &client.Answer[apiv1.PoolChange]{Value: a.Value.Pools[i]}
		x.waits = nil
		if x.current != nil && poolChanges(x.current.Definition, x.result.Value.Pool.Definition) == nil {
			x.result = nil
		}
	}
	return a.Value.Losses, nil
}

// whyNotTogether explains an error that only rules out sending the steps in one request. It returns "" for others.
func whyNotTogether(err error) string {
	if errors.Is(err, errTooManyPools) {
		return err.Error()
	}
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return ""
	}
	_, hasLimit := e.Facts["limit"]
	switch {
	case e.Code == apiv1.CodeRouteNotFound:
		return "the node runs an older version"
	case e.Code == apiv1.CodeUnsupported:
		return "the cluster's upgrade is not finalised yet"
	case e.Code == apiv1.CodeBodyTooLarge, e.Code == apiv1.CodeInvalid && hasLimit:
		return "the files are too large for one request"
	}
	return ""
}

// blameAmong names the file because of which the cluster has rejected all steps.
func blameAmong(steps []*step, err error) error {
	e, ok := errors.AsType[*client.Error](err)
	for _, x := range steps {
		if ok && e.Facts["definition"] == apiv1.Text(x.wanted.Name) {
			if len(steps) > 1 {
				e.Detail += " This takes the other files into account. No pool was changed."
			}
			return x.blame(err)
		}
	}
	return unfinished(err, 0)
}

// applyInTurn sends a request for each step, and stops at the first that fails.
func applyInTurn(s *command.Session, c *client.Client, steps []*step) error {
	mayFreeSeats := slices.ContainsFunc(steps, func(x *step) bool { return x.result != nil && x.current != nil })
	if i := slices.IndexFunc(steps, func(x *step) bool { return x.waits != nil }); i >= 0 && !mayFreeSeats {
		return steps[i].blame(steps[i].waits)
	}
	if s.Bool("dry-run") {
		return printSteps(s, steps)
	}
	for i, x := range steps {
		if !x.changes() {
			continue
		}
		var err error
		if x.result, err = x.send(s.Ctx(), c); err != nil {
			return cmp.Or(printSteps(s, steps[:i]), x.blame(unfinished(err, len(steps)-i-1)))
		}
		x.waits = nil
	}
	return printSteps(s, steps)
}

// turn puts the pools that shrink first, so that others can have their seats.
func (x *step) turn() int {
	switch {
	case x.waits != nil:
		return 2
	case x.current != nil && x.wanted.Size != 0 && x.wanted.Size < x.current.Definition.Size:
		return 0
	}
	return 1
}

// try finds out what the step would change. Only the cluster knows a definition's normal form.
func (x *step) try(ctx context.Context, c *client.Client) error {
	if x.current != nil {
		if bytes.Equal(poolfile.Print(x.current.Definition), poolfile.Print(withExplicitTrust(x.wanted))) {
			return nil
		}
		spellOutRemovals(&x.wanted, x.current.Definition)
	}
	a, err := x.send(client.WithDryRun(ctx), c)
	switch code := client.CodeOf(err); {
	case code == apiv1.CodeContractExhausted, code == apiv1.CodeShareExceeded, code == apiv1.CodeContractInUse:
		x.waits = err
	case err != nil:
		return err
	case x.current == nil || poolChanges(x.current.Definition, a.Value.Pool.Definition) != nil:
		x.result = a
	}
	return nil
}

func withExplicitTrust(d apiv1.PoolDefinition) apiv1.PoolDefinition {
	d.TrustCallerGroups = cmp.Or(d.TrustCallerGroups, new(false))
	return d
}

// spellOutRemovals names what the API would keep although the file no longer has it.
func spellOutRemovals(d *apiv1.PoolDefinition, current apiv1.PoolDefinition) {
	if d.Fixed == nil && noun.IsFixed(current) {
		d.Fixed = new(false)
	}
	if d.TrustCallerGroups == nil && noun.TrustsClientGroups(current) {
		d.TrustCallerGroups = new(false)
	}
	if len(d.Seats) == 0 && len(current.Seats) > 0 {
		d.Seats = noun.DefinedResources(*d)
	}
}

func (x *step) send(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
	if x.current == nil {
		return pooldef.Create(ctx, c, x.wanted)
	}
	return c.ReplacePool(ctx, x.wanted, client.IfRevision(x.current.Revision))
}

// blame names the step's file in the cluster's error.
func (x *step) blame(err error) error {
	if e, ok := errors.AsType[*client.Error](err); ok {
		e.Detail = x.file + ": " + e.Detail
		e.Raw = nil
	}
	return err
}

// unfinished says how to go on after a step has failed.
func unfinished(err error, remaining int) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	if e.Code == apiv1.CodeOutcomeUnknown {
		// The files say what is wanted, so no request id is needed.
		e.RequestID, e.Next = "", "Apply the file again."
	}
	if remaining > 0 {
		e.Next += " licet stopped here, with " + humanize.Plural(remaining, "file") + " left; applying all files again is safe."
	}
	return err
}

// applied is a step as JSON.
type applied struct {
	Pool string `json:"pool"`
	File string `json:"file"`
	// Action is create, update or none.
	Action   string        `json:"action"`
	Changes  []noun.Change `json:"changes,omitempty"`
	Warnings []string      `json:"warnings,omitempty"`
}

func printSteps(s *command.Session, steps []*step, losses ...apiv1.PoolLoss) (err error) {
	a := &client.Answer[[]*step]{Value: steps}
	a.DryRun = s.Bool("dry-run")
	list := []applied{}
	for _, x := range steps {
		one := applied{Pool: x.wanted.Name, File: x.file, Action: "none"}
		switch {
		case x.current == nil:
			one.Action = "create"
		case x.waits != nil:
			one.Action = "update"
		case x.result != nil:
			one.Action, one.Changes = "update", update{x.result, x.current.Definition}.changes()
			one.Warnings = x.result.Value.Warnings
		}
		list = append(list, one)
	}
	if a.Raw, err = json.Marshal(map[string]any{"pools": list}); err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, steps []*step) {
		for _, x := range steps {
			x.show(p)
		}
		if lines := noun.DescribeLosses(losses); len(lines) > 0 {
			p.Paragraph("%s", strings.Join(lines, "\n"))
		}
	})
}

func (x *step) show(p *command.Page) {
	name := x.wanted.Name
	switch {
	case x.waits != nil:
		f, _ := command.AsFailure(x.waits)
		p.Line("Pool %s can't be checked until the other pools have been changed. With their current settings: %s",
			name, command.Clean(f.Detail))
	case x.current == nil:
		showCreated(p, x.result.Value)
	case x.result == nil:
		p.Updated("pool "+name, nil)
	default:
		showUpdate(p, update{x.result, x.current.Definition})
	}
	if x.current != nil {
		showInactive(p, *x.current)
	}
}
