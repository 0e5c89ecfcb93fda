package configuration

import (
	"cmp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/pooldef"
	"github.com/licet/licet/internal/humanize"
)

func planFlags(more ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		&cli.StringSliceFlag{
			Name: "filename", Aliases: []string{"f"},
			Usage: "a `DIRECTORY` with its subdirectories, a file, or - for standard input; you can repeat the flag",
		},
		command.BoolFlag("prune", "delete what only the cluster has, unless it is in use"),
		command.AllowEmptyFlag(),
		command.RepeatedFlag("recreate-token", "create the token `NAME` again, although it was revoked"),
	}, more...)
}

// Diff is `licet diff`.
func Diff() *cli.Command {
	return command.Verb{
		Name: "diff", Usage: "show how the cluster differs from its configuration files",
		Args: []string{"[DIRECTORY...]"}, Flags: planFlags(), Run: diff, BriefInPipes: true,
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
		Run: apply, BriefInPipes: true,
		Flags: planFlags(
			command.StringFlag("secrets", "`DIRECTORY` for new tokens and license keys, which are never printed"),
			command.DryRunFlag()),
		About: "Either everything changes or nothing does, and it is safe to run the command again. Each file\n" +
			"describes whole objects, so deleting a line restores the default. Nothing is deleted without --prune.\n\n" +
			"A webhook's URL comes from the environment: LICET_WEBHOOK_OPS has that of the webhook ops.\n" +
			"`licet export` writes the files of an existing cluster.",
	}.Command()
}

func isPreview(s *command.Session) bool { return s.Command.Name == "diff" || s.Bool("dry-run") }

func diff(s *command.Session) error {
	p, preview, err := previewFiles(s)
	if err != nil {
		return err
	}
	if err := p.printResult(preview.Value, nil, true); err != nil {
		return err
	}
	differs := func(x apiv1.ObjectChange) bool { return x.Action != fsm.ActionExpired }
	if slices.ContainsFunc(preview.Value.Changes, differs) {
		return command.ProgramExit{Code: command.ExitDiffers}
	}
	return nil
}

func apply(s *command.Session) error {
	p, preview, err := previewFiles(s)
	if err != nil {
		return err
	}
	if s.Bool("dry-run") {
		return p.printResult(preview.Value, nil, true)
	}

	secrets, err := openSecrets(s, p, preview.Value)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(preview.Value.Changes, isChange) {
		return p.printResult(preview.Value, nil, false)
	}
	result, saved, err := secrets.send(p.change)
	if err != nil {
		return p.explain(err)
	}
	return p.printResult(result, saved, false)
}

func isChange(x apiv1.ObjectChange) bool {
	return x.Action == fsm.ActionCreate || x.Action == fsm.ActionUpdate || x.Action == fsm.ActionDelete
}

func inputs(s *command.Session) []string { return slices.Concat(s.StringSlice("filename"), s.Args) }

// previewFiles reads the files, and asks the cluster what they would change.
func previewFiles(s *command.Session) (*plan, *client.Answer[apiv1.ConfigurationResult], error) {
	list, err := poolfile.List(s, inputs(s), true)
	if err != nil {
		return nil, nil, err
	}
	c, err := s.Client()
	if err != nil {
		return nil, nil, err
	}
	defaults, err := pooldef.Defaults(s.Ctx(), c)
	if err != nil {
		return nil, nil, err
	}
	f, err := readFiles(s, list, defaults)
	if err != nil {
		return nil, nil, err
	}

	cluster, err := c.Configuration(s.Ctx())
	if err != nil {
		return nil, nil, explainOlderNode(err)
	}
	p, err := newPlan(s, f, &cluster.Value)
	if err != nil {
		return nil, nil, err
	}
	preview, err := c.Configure(client.WithDryRun(s.Ctx()), p.change)
	return p, preview, p.explain(err)
}

func explainOlderNode(err error) error {
	if client.CodeOf(err) == apiv1.CodeRouteNotFound {
		return command.Failf(command.ExitInternal, "Upgrade the cluster. Until then, use `licet pool apply`.",
			"the node runs an older version, which can't export or apply a whole configuration")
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
	changes := []savedChange{}
	var warnings []string
	for i, x := range result.Changes {
		x.Secret = ""
		if x.Action == fsm.ActionUpdate && x.Object.Kind == fsm.ObjectToken && x.Fields == nil {
			x.Fields = p.replacedFields(p.change.Define.Tokens[x.Position-1])
		}
		changes = append(changes, savedChange{x, saved[i], p.definitionLines(x)})
		warnings = append(warnings, x.Warnings...)
	}
	defer p.PrintWarnings(append(warnings, result.Warnings...))

	output := map[string]any{"changes": changes, "warnings": append([]string{}, result.Warnings...), "dry_run": preview}
	return p.PrintValue(output, func(page *command.Page) {
		counts := map[string]int{}
		for _, x := range changes {
			counts[x.Action]++
			showChange(page, x)
		}
		page.Line("%s", summary(counts, preview))
	})
}

// replacedFields compares a person's role with the one that it replaces. The cluster revokes one and creates the other,
// so it has no changed fields to report.
func (p *plan) replacedFields(next apiv1.TokenConfiguration) (list []apiv1.AuditChange) {
	old := p.tokens[next.ID]
	for _, field := range noun.TokenConfigurationFields {
		text := func(x *apiv1.TokenConfiguration) string {
			if field.ValueIn(x).IsZero() {
				return ""
			}
			return strings.Trim(string(jsonOf(field.Get(x))), `"`)
		}
		if before, after := text(&old), text(&next); before != after {
			list = append(list, apiv1.AuditChange{Field: field.Name, Before: before, After: after})
		}
	}
	return list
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

func showChange(p *command.Page, x savedChange) {
	p.SafeLine(cmp.Or(actionLines[x.Action], "%s"), title(x.Object))
	for _, line := range x.Definition {
		p.Value("    " + line)
	}
	if x.Definition == nil {
		for _, field := range x.Fields {
			p.Value(noun.Textf("    %s", noun.ChangeText(field)))
		}
	}
	if x.FieldsOmitted > 0 {
		p.Line("    and %s", humanize.Plural(x.FieldsOmitted, "more member"))
	}
	if x.File != "" {
		p.SafeLine("    saved in %s", x.File)
	}
}

func summary(counts map[string]int, preview bool) string {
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
	case counts[fsm.ActionKeep] > 0 && parts == nil:
		text = "No changes."
	case counts[fsm.ActionRevoked] > 0 && parts == nil:
		return "No changes, but the files define a revoked token."
	case counts[fsm.ActionExpired] > 0 && parts == nil:
		return "No changes, but the files define an expired token."
	case parts == nil:
		return "No changes. The cluster matches the files."
	}
	if n := counts[fsm.ActionKeep]; n > 0 {
		text += " With --prune, licet would delete " + humanize.Plural(n, "object") +
			" that the files lack, unless in use."
	}
	return text
}
