package seats

import (
	"context"
	"encoding/json"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/console/wording"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/pooldef"
)

// poolHistory is `licet pool show --history`.
func poolHistory(s *command.Session, pool string) error {
	if s.OutputFormat() == command.OutputYAML {
		return s.Usagef("--history can't be printed as yaml; use -o json")
	}

	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.PoolHistory], error) {
		answer, err := pooldef.History(s.Ctx(), c, pool, 0, o...)
		if err == nil {
			answer.Raw, err = json.Marshal(answer.Value) // the JSON output prints Raw
		}
		return answer, err
	}
	return command.QueryFunc(s, read).Print(func(p *command.Page, history apiv1.PoolHistory) {
		narrator := wording.NewNarrator(&web.Request{Zone: time.UTC, Now: time.Now(), ForTerminal: true})
		var rows [][]any
		for _, x := range history.Entries {
			rows = append(rows, []any{x.Seq, x.Time, x.Actor, noun.Prose(narrator.DescribePoolChange(x))})
		}
		p.Table([]string{"ENTRY!", "WHEN", "WHO", "CHANGE!"}, rows)

		if history.Incomplete {
			s.Note("%s", pooldef.IncompleteHistory)
		}
		if history.Previous > 0 {
			s.Note("for earlier changes, run `licet audit list --pool %s --changes --before %d`",
				pool, history.Previous)
		}
	})
}

// poolUndo is `licet pool update --undo`.
func poolUndo(s *command.Session, pool string) (err error) {
	for _, flag := range append(poolChangeFlags(), command.StringFlag("if-revision", "")) {
		if name := flag.Names()[0]; s.IsSet(name) && name != "name" {
			return s.Usagef("--undo can't be combined with --%s", name)
		}
	}

	var entry uint64
	if s.String("undo") != "last" {
		entry, err = s.ParseID("--undo", s.String("undo"))
	}
	if err != nil {
		return err
	}

	before := map[string]apiv1.PoolDefinition{}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolBatchResult], error) {
		undo, err := c.PoolUndo(s.Ctx(), pool, entry)
		if err != nil {
			return nil, err
		}
		for _, item := range undo.Value.Pools {
			current, err := c.Pool(s.Ctx(), item.Definition.Name)
			if err != nil {
				return nil, err
			}
			before[item.Definition.Name] = current.Value.Definition
		}
		return c.ApplyPools(ctx, undo.Value.Pools...)
	}
	return command.ChangeFunc(s, send).Print(func(p *command.Page, result apiv1.PoolBatchResult) {
		for _, change := range result.Pools {
			name := change.Pool.Definition.Name
			p.ConfirmUpdate("pool "+name, poolChanges(before[name], change.Pool.Definition))
			showEffects(p, change)
			s.NoteRisks(change.AtRisk)
			s.PrintWarnings(change.Warnings)
		}
		showLosses(p, result.Losses)
	})
}
