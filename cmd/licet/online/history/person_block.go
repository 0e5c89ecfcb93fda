package history

import (
	"context"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
)

func personBlock(s *command.Session) error {
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.BlockChange], error) {
		return c.BlockPerson(ctx, s.Args[0])
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, change apiv1.BlockChange) {
		noun.BlockEffects(change, func(verb, what string) { p.Confirm(verb, "%s", what) })
		printWarnings(p, change.Warnings)
	})
}

func personUnblock(s *command.Session) error {
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.BlockChange], error) {
		return c.UnblockPerson(ctx, s.Args[0])
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, change apiv1.BlockChange) {
		p.Confirm("lift", "the block of %s", change.Name)
		printWarnings(p, change.Warnings)
	})
}

func personBlocked(s *command.Session) error {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.BlockList], error) {
		page := func(after string) (*client.Answer[apiv1.BlockList], error) { return c.Blocks(s.Ctx(), after, o...) }
		return command.FetchAllPages(page, func(l *apiv1.BlockList) string { return l.Next })
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.BlockList) {
		slices.SortStableFunc(list.Blocks, func(a, b apiv1.Block) int { return strings.Compare(a.Name, b.Name) })
		command.PrintList(p, noun.BlockColumns, list.Blocks)
	})
}

func printWarnings(p *command.Page, warnings []string) {
	for _, w := range warnings {
		p.Line("\n%s", command.Sanitise(w))
	}
}
