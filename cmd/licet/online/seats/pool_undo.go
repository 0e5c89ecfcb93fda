package seats

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
)

// poolUndo is `licet pool update --undo`.
func poolUndo(s *command.Session, pool string) (err error) {
	for _, flag := range append(poolChangeFlags(), command.StringFlag("if-revision", "")) {
		if name := flag.Names()[0]; s.IsSet(name) {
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
	return s.ChangeFunc(send).Print(func(p *command.Page, result apiv1.PoolBatchResult) {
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
