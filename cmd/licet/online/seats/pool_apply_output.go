package seats

import (
	"encoding/json"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
)

// This file prints the steps of `licet pool apply`. Each step makes one pool match its file. A step has no result if
// its pool doesn't change, or if its dry run lacked seats that another step may free (shortageErr).

// stepOutput is the JSON output for one step.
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
	for _, step := range steps {
		output := stepOutput{Pool: step.desired.Name, File: step.file, Action: "none"}
		switch {
		case step.createsPool():
			output.Action = "create"
		case step.shortageErr != nil:
			output.Action = "update"
		case step.result != nil:
			output.Action = "update"
			output.Changes = updateResult{step.result, step.current.Definition}.changes()
			output.Warnings = step.result.Value.Warnings
		}
		list = append(list, output)
	}
	if a.Raw, err = json.Marshal(map[string]any{"pools": list}); err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, steps []*applyStep) {
		for _, step := range steps {
			step.show(p)
		}
		if lines := noun.DescribeLosses(losses); len(lines) > 0 {
			p.Paragraph("%s", strings.Join(lines, "\n"))
		}
	})
}

func (step *applyStep) show(p *command.Page) {
	name := step.desired.Name
	switch {
	case step.shortageErr != nil:
		f, _ := command.AsFailure(step.shortageErr)
		p.Line("Pool %s can't be checked until the other pools have been changed. With their current settings: %s",
			name, command.Sanitise(f.Detail))
	case step.createsPool():
		showCreated(p, step.result.Value)
	case step.result == nil:
		p.ConfirmUpdate("pool "+name, nil)
	default:
		showUpdate(p, updateResult{step.result, step.current.Definition})
	}
	if step.poolExists() {
		showInactive(p, *step.current)
	}
}
