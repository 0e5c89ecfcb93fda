package configuration

import (
	"cmp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/admin/pooldef"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func planFlags(more ...cli.Flag) []cli.Flag {
	return slices.Concat([]cli.Flag{
		&cli.StringSliceFlag{
			Name: "filename", Aliases: []string{"f"},
			Usage: "a `DIRECTORY` with its subdirectories, a file, or - for standard input; you can repeat the flag",
		},
		command.BoolFlag("prune", "delete what only the cluster has, unless it is in use"),
		command.AllowEmptyFlag(),
		command.RepeatedFlag("recreate-token", "create the token `NAME` again, although it was revoked"),
	}, poolfile.ChangeFlags(), more)
}

// Diff is `licet diff`.
func Diff() *cli.Command {
	return command.Verb{
		Name: "diff", Usage: "show how the cluster differs from its configuration files",
		Args: []string{"[DIRECTORY...]"}, Flags: planFlags(), Run: diff,
		About: "Shows what `licet apply` would change, with its warnings, and what only the cluster has. An\n" +
			"auditor's token is enough.\n\n" +
			"The exit status is 0 if the files and the cluster are equal, and 11 if they differ. Any other\n" +
			"status means that the files could not be compared or applied.",
	}.Command()
}

// Apply is `licet apply`.
func Apply() *cli.Command {
	return command.Verb{
		Name: "apply", Usage: "change the cluster to match its configuration files", Args: []string{"[DIRECTORY...]"},
		Run: apply,
		Flags: planFlags(
			command.StringFlag("secrets", "`DIRECTORY` for new tokens and license keys, which are never printed"),
			command.StringFlag("reset-sequence", "forget the number that `SOURCE` has applied; this needs no files"),
			command.DeleteHistoryFlag(), command.DryRunFlag()),
		About: "Either everything changes or nothing does, and it is safe to run the command again. Each file\n" +
			"describes whole objects, so deleting a line restores the default. Without --prune, licet deletes\n" +
			"no object, resets no setting, and activates no pool that you have deactivated.\n\n" +
			"In CI, licet rejects the job of a pipeline if a later pipeline has already applied the files.\n\n" +
			"A webhook's URL comes from the environment: LICET_WEBHOOK_OPS has that of the webhook ops.\n" +
			"`licet export` writes the files of an existing cluster.",
	}.Command()
}

func isPreview(s *command.Session) bool { return s.Command.Name == "diff" || s.Bool("dry-run") }

func diff(s *command.Session) error {
	return withPreview(s, func(p *plan, preview apiv1.ConfigurationResult) error {
		if err := p.printResult(preview, nil, true); err != nil {
			return err
		}
		// An expired definition differs only from a token that still works.
		differs := func(x apiv1.ObjectChange) bool { return x.Action != fsm.ActionExpired || x.Object.ID != 0 }
		if slices.ContainsFunc(preview.Changes, differs) || len(preview.FormerNames) > 0 {
			return command.ProgramExit{Code: command.ExitDiffers}
		}
		return nil
	})
}

func apply(s *command.Session) error {
	if s.IsSet("reset-sequence") && len(inputs(s)) == 0 {
		return resetSequence(s)
	}
	return withPreview(s, func(p *plan, preview apiv1.ConfigurationResult) error {
		if s.Bool("dry-run") {
			return p.printResult(preview, nil, true)
		}

		secrets, err := openSecrets(s, p, preview)
		if err != nil {
			return err
		}
		if preview.Recorded == 0 && !slices.ContainsFunc(preview.Changes, isChange) {
			return p.printResult(preview, nil, false)
		}
		result, saved, err := secrets.send(p.change, p.revision)
		if err != nil {
			return p.explain(err)
		}
		return p.printResult(result, saved, false)
	})
}

func resetSequence(s *command.Session) error {
	change := apiv1.ConfigurationChange{ResetSource: s.String("reset-sequence")}
	if change.ResetSource == "" {
		return s.Usagef("--reset-sequence: SOURCE is missing")
	}
	request := s.Change1((*client.Client).Configure, change)
	return request.Print(func(p *command.Page, _ apiv1.ConfigurationResult) {
		p.Confirm("clear", "the sequence number of source %s", change.ResetSource)
	})
}

func isChange(x apiv1.ObjectChange) bool {
	return x.Action == fsm.ActionCreate || x.Action == fsm.ActionUpdate || x.Action == fsm.ActionDelete
}

func inputs(s *command.Session) []string { return slices.Concat(s.StringSlice("filename"), s.Args) }

// planAttempts is how often licet plans again while somebody else keeps changing the configuration.
const planAttempts = 5

// withPreview reads the files, asks the cluster what they would change, and passes the answer to finish. If the
// configuration changes in the meantime, it plans again, because the plan's checks may no longer hold (rule E4).
func withPreview(s *command.Session, finish func(*plan, apiv1.ConfigurationResult) error) error {
	list, err := poolfile.List(s, inputs(s), true)
	if err != nil {
		return err
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	defaults, err := pooldef.Defaults(s.Ctx(), c)
	if err != nil {
		return err
	}
	f, err := readFiles(s, list, defaults)
	if err != nil {
		return err
	}

	attempt := func() error {
		cluster, err := c.Configuration(s.Ctx())
		if err != nil {
			return err
		}
		p, err := newPlan(s, f, cluster)
		if err != nil {
			return err
		}
		preview, err := c.Configure(client.WithDryRun(client.WithRevision(s.Ctx(), p.revision)), p.change)
		if err != nil {
			return p.explain(err)
		}
		return finish(p, preview.Value)
	}
	for range planAttempts {
		if err = attempt(); client.CodeOf(err) != apiv1.CodeChangedMeanwhile {
			break
		}
	}
	return err
}

// savedChange is a change in the JSON output. File replaces its secret.
type savedChange struct {
	apiv1.ObjectChange
	File string `json:"file,omitempty"`
	// Definition has the lines of a created or deleted object, as a file has them.
	Definition []string `json:"definition,omitempty"`
}

// printResult prints the changes. saved has the files of their secrets, by their index.
func (p *plan) printResult(result apiv1.ConfigurationResult, saved map[int]string, preview bool) error {
	for _, x := range result.FormerNames {
		at, object := p.places[x.Object.Kind][x.Position-1], p.definitions[x.Object.Kind][x.Position-1]
		if pool, ok := object.(apiv1.PoolConfiguration); ok {
			object = pool.Definition
		}
		poolfile.LocateFormerName(result.Warnings, x, at.file, at.lines, at.path, object)
	}

	changes := []savedChange{}
	var warnings []string
	for i, x := range result.Changes {
		x.Secret, x.Pool = "", nil
		changes = append(changes, savedChange{x, saved[i], p.definitionLines(x)})
		warnings = slices.Concat(warnings, p.namesakeWarnings(x), x.Warnings)
	}
	defer p.PrintWarnings(append(warnings, result.Warnings...))

	output := map[string]any{"changes": changes, "warnings": append([]string{}, result.Warnings...), "dry_run": preview}
	return p.PrintValue(output, func(page *command.Page) {
		counts := map[string]int{}
		for _, x := range changes {
			if x.Action != fsm.ActionKeep || x.Kept == nil {
				counts[x.Action]++
			}
			counts[keptFields] += len(x.Kept)
			p.showChange(page, x)
		}
		page.Line("%s", summary(counts, len(result.FormerNames) > 0, preview))
	})
}

// namesakeWarnings warns of a new token whose name the files use twice, as after copying a definition.
func (p *plan) namesakeWarnings(x apiv1.ObjectChange) []string {
	if x.Action != fsm.ActionCreate || x.Object.Kind != fsm.ObjectToken {
		return nil
	}
	for i, other := range p.change.Define.Tokens {
		if other.Name == x.Object.Name && i != int(x.Position-1) {
			at := p.places[fsm.ObjectToken][x.Position-1]
			return []string{at.of("") + ": The files define several tokens with the name " + other.Name + "."}
		}
	}
	return nil
}

// definitionLines shows a reviewer what a change creates or deletes. It returns nil if the change's fields say that.
func (p *plan) definitionLines(x apiv1.ObjectChange) (lines []string) {
	list := p.definitions[x.Object.Kind]
	if x.Action == fsm.ActionDelete {
		list = p.definitions[fsm.ObjectUnlisted]
	} else if x.Action != fsm.ActionCreate {
		return nil
	}
	if x.Position < 1 || int(x.Position) > len(list) {
		return nil
	}

	for line := range strings.Lines(entryOf(list[x.Position-1])) {
		if !strings.HasPrefix(line, "name: ") {
			lines = append(lines, strings.TrimSuffix(line, "\n"))
		}
	}
	return lines
}

// entryOf returns the YAML of a pool, or of an entry in a section that is a list. It has no secret.
func entryOf(definition any) string {
	var file apiv1.Configuration
	switch x := definition.(type) {
	case apiv1.PoolConfiguration:
		return string(poolFileOf(x))
	case apiv1.PriceConfiguration:
		file.Prices = append(file.Prices, x)
	case apiv1.QuotaConfiguration:
		file.Quotas = append(file.Quotas, x)
	case apiv1.InstanceConfiguration:
		file.Instances = append(file.Instances, x)
	case apiv1.TokenConfiguration:
		x.ID, x.Recreate = 0, false
		file.Tokens = append(file.Tokens, x)
	case apiv1.WebhookConfiguration:
		x.URL = ""
		file.Webhooks = append(file.Webhooks, x)
	}
	_, entry, _ := strings.Cut(string(sections.Write(&file)), "  - ")
	return strings.ReplaceAll(entry, "\n    ", "\n")
}

// actionLines have the form of `terraform plan`.
var actionLines = map[string]string{
	fsm.ActionCreate: "+ %s", fsm.ActionUpdate: "~ %s", fsm.ActionDelete: "- %s",
	fsm.ActionKeep:    "? %s is only in the cluster",
	fsm.ActionRevoked: "! %s was revoked; remove it from the files, or use --recreate-token",
	fsm.ActionExpired: "! %s has expired; remove it from the files, or give it a later date",
}

func (p *plan) showChange(page *command.Page, x savedChange) {
	heading := cmp.Or(actionLines[x.Action], "%s")
	if x.Action == fsm.ActionKeep && x.Kept != nil {
		heading = "? %s"
	}
	page.SafeLine(heading, title(x.Object))
	for _, edit := range x.HandChanges {
		page.SafeLine("    # changed by hand at %s",
			humanize.JoinNonEmpty(" by ", humanize.FormatTime(edit.Time), edit.By))
	}
	if x.LastUsed != nil {
		page.Line("    # last used in the hour from %s", humanize.FormatTime(*x.LastUsed))
	} else if x.Action == fsm.ActionDelete && x.Object.Kind == fsm.ObjectPool {
		page.Line("    # never used, as far as the usage history goes back")
	}

	for _, line := range x.Definition {
		page.Value("    " + line)
	}
	if x.Definition == nil {
		for _, field := range x.Fields {
			page.Value(noun.Textf("    %s", noun.ChangeText(field)))
		}
	}
	for _, field := range x.Kept {
		page.SafeLine("    %s: %s stays, because the files don't mention it", field.Field, field.Before)
	}
	if x.FieldsOmitted > 0 {
		page.Line("    and %s", humanize.Plural(x.FieldsOmitted, "more member"))
	}
	if x.File != "" {
		page.SafeLine("    saved in %s", x.File)
	}
}

// keptFields counts, beside the actions, the fields that stay because the files don't mention them (rule G6).
const keptFields = "kept"

func summary(counts map[string]int, hasFormerNames, preview bool) string {
	var parts []string
	for _, action := range []string{fsm.ActionCreate, fsm.ActionUpdate, fsm.ActionDelete} {
		if n := counts[action]; n > 0 && preview {
			parts = append(parts, humanize.Plural(n, "object")+" to "+action)
		} else if n > 0 {
			parts = append(parts, humanize.Plural(n, "object")+" "+action+"d")
		}
	}

	text := strings.Join(parts, ", ") + "."
	switch {
	case counts[fsm.ActionKeep]+counts[keptFields] > 0 && parts == nil:
		text = "No changes."
	case counts[fsm.ActionRevoked] > 0 && parts == nil:
		return "No changes, but the files define a revoked token."
	case counts[fsm.ActionExpired] > 0 && parts == nil:
		return "No changes, but the files define an expired token."
	case hasFormerNames && parts == nil:
		return "No changes, but the files name somebody who was renamed or erased."
	case parts == nil:
		return "No changes. The cluster matches the files."
	}
	return text + whatPruningWouldDo(counts)
}

// whatPruningWouldDo returns sentences that each begin with a space.
func whatPruningWouldDo(counts map[string]int) (text string) {
	if n := counts[fsm.ActionKeep]; n > 0 {
		text += " With --prune, licet would delete " + humanize.Plural(n, "object") +
			" that the files lack, unless in use."
	}
	if n := counts[keptFields]; n > 0 {
		text += " An apply with --prune would reset " + humanize.Plural(n, "field") + " that the files don't mention."
	}
	return text
}
