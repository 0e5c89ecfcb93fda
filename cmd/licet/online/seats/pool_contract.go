package seats

import (
	"cmp"
	"context"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func addContractVerb() *cli.Command {
	return command.Verb{
		Name: "add-contract", Usage: "add the seats of another purchase to a pool", Args: []string{"POOL", "CONTRACT"},
		Flags: command.ReplaceFlags(&cli.StringFlag{
			Name:  "size",
			Usage: "set the pool's size to `N` seats, and leave its caps unchanged",
		}),
		About: "The pool and its caps grow by the contract's seats that are not allocated to other pools.\n" +
			"If the contract has not started yet, its seats count from its start date. If it starts just as\n" +
			"the pool expires, it takes over as a renewal, and the pool's size stays the same.",
		Run: func(s *command.Session) error {
			change := func(ctx context.Context, c *client.Client, pool apiv1.Pool) (apiv1.PoolDefinition, error) {
				if d := pool.Definition; s.IsSet("size") {
					d.MoreContracts = append(d.MoreContracts, s.Args[1])
					return d, nil
				}
				contract, err := c.Contract(ctx, noun.QualifyContract(pool.Definition.Contract, s.Args[1]))
				if err != nil {
					return pool.Definition, err
				}
				return noun.WithContract(pool, contract.Value), nil
			}
			return changeContracts(s, change)
		},
	}.Command()
}

func removeContractVerb() *cli.Command {
	return command.Verb{
		Name: "remove-contract", Usage: "remove a contract from a pool", Args: []string{"POOL", "CONTRACT"},
		Flags: command.ReplaceFlags(&cli.StringFlag{
			Name:  "size",
			Usage: "set the pool's size to `N` seats (default: the current size)",
		}),
		About: "Seats in use move to the pool's other contracts. If those contracts don't have enough free\n" +
			"seats, the command fails and changes nothing.",
		Run: func(s *command.Session) error {
			change := func(_ context.Context, _ *client.Client, pool apiv1.Pool) (apiv1.PoolDefinition, error) {
				d, err := noun.WithoutContract(pool, s.Args[1], time.Now())
				if err != nil {
					err = s.Usagef("%v", err)
				}
				return d, err
			}
			return changeContracts(s, change)
		},
	}.Command()
}

// changeContracts updates a pool with the definition that change returns, and applies --size. It never overwrites
// a concurrent update (rule E4).
func changeContracts(
	s *command.Session, change func(context.Context, *client.Client, apiv1.Pool) (apiv1.PoolDefinition, error),
) error {
	pool, err := poolName(s)
	if err != nil {
		return err
	}
	if err := signed.CheckContractName("CONTRACT", s.Args[1]); err != nil {
		return s.Usagef("%v", err)
	}
	size := uint64(0)
	if s.IsSet("size") {
		if size, err = humanize.ParseUint(s.String("size"), 1, signed.MaxQuantity); err != nil {
			return s.Usagef("--size: %v", err)
		}
	}
	update, err := updatePool(s, pool, func(c *client.Client, current apiv1.Pool) (apiv1.PoolDefinition, error) {
		d, err := change(s.Ctx(), c, current)
		d.Size = cmp.Or(size, d.Size)
		return d, err
	})
	return printUpdate(s, update, err, showPoolChange)
}

// showSupply lists the seats that each contract supplies to a pool with several contracts, and then the pool's
// warnings.
func showSupply(p *command.Page, pool apiv1.Pool) {
	if pool.Supply != nil {
		p.Line("")
		command.PrintList(p, noun.PoolContractColumns, pool.Supply.Contracts)
	}
	for _, w := range noun.PoolWarnings(pool, time.Now()) {
		p.Line("\nWarning: %s. %s", w.What, w.Next)
	}
}
