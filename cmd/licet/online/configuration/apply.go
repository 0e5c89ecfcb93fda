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
		Name: "diff", Usage: "show how the cluster differs from its configuration files", Args: []string{"[DIRECTORY...]"},
		Flags: planFlags(), Run: diff, BriefInPipes: true,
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
	_, preview, err := previewFiles(s)
	if err != nil {
		return err
	}
	if err := printResult(s, preview.Value, nil, true); err != nil {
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
		return printResult(s, preview.Value, nil, true)
	}

	secrets, err := openSecrets(s, p, preview.Value)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(preview.Value.Changes, isChange) {
		return printResult(s, preview.Value, nil, false)
	}
	result, saved, err := secrets.send(p.change)
	if err != nil {
		return p.explain(err)
	}
	return printResult(s, result, saved, false)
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
	count := len(f.prices) + len(f.groups) + len(f.quotas) + len(f.pools) + len(f.instances) + len(f.tokens) +
		len(f.webhooks)
	if s.Bool("prune") && count == 0 {
		return nil, nil, command.Usagef("Check the directory, or delete the objects with their own commands.",
			"the files define no object, so --prune would delete everything. Nothing was changed")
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
}

// printResult prints the changes. saved has the files of their secrets, by their index.
func printResult(s *command.Session, result apiv1.ConfigurationResult, saved map[int]string, preview bool) error {
	changes := []savedChange{}
	var warnings []string
	for i, x := range result.Changes {
		x.Secret = ""
		changes = append(changes, savedChange{x, saved[i]})
		warnings = append(warnings, x.Warnings...)
	}
	defer s.PrintWarnings(append(warnings, result.Warnings...))

	output := map[string]any{"changes": changes, "warnings": append([]string{}, result.Warnings...), "dry_run": preview}
	return s.PrintValue(output, func(p *command.Page) {
		counts := map[string]int{}
		for _, x := range changes {
			counts[x.Action]++
			showChange(p, x)
		}
		p.Line("%s", summary(counts, preview))
	})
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
	for _, field := range x.Fields {
		p.SafeLine("    %s: %s → %s", field.Field, cmp.Or(field.Before, "none"), cmp.Or(field.After, "none"))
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
		return "No changes."
	case parts == nil:
		return "No changes. The cluster matches the files."
	}
	if n := counts[fsm.ActionKeep]; n > 0 {
		text += " With --prune, licet would delete " + humanize.Plural(n, "object") + " that the files lack."
	}
	return text
}
