package seats

import (
	"context"
	"fmt"
	"strings"
	"unicode"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/noun"
)

func ownVerb() command.Verb {
	return command.Verb{
		Name: "own", Usage: "share seats of your own, without a vendor", Args: []string{"POOL", "SEATS"}, Flags: command.WriteFlags(), Run: poolOwn,
		About: "Use it for test rigs, or for a tool's licenses that CI jobs share. The pool is active at once and has a queue. Its\n" +
			"product has the pool's name. `licet run POOL -- PROGRAM` sets LICET_SEAT to the seat's number, from 1 to SEATS.\n" +
			"SEATS can also be names with commas between them, such as rig-a,rig-b. Such seats prove nothing to any vendor.\n" +
			"In a cluster with several sites, the pool rides out a cut for four hours.\n" +
			"Resize the pool with `licet pool change --name POOL --size N`, or with add-seat and remove-seat if its seats have names.",
	}
}

func poolOwn(s *command.Session) error {
	pool, err := poolName(s)
	if err != nil {
		return err
	}
	d := client.OwnPool(pool, 0)
	if err := readOwnSeats(s.Args[1], &d); err != nil {
		return s.Usagef("%v", err)
	}
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
		return createPool(ctx, s, c, d, false)
	})
	return printPoolChange(s, a, err)
}

// readOwnSeats reads a number of seats, or their names. A mistyped number such as 3x is not taken for a name.
func readOwnSeats(typed string, d *apiv1.PoolDefinition) (err error) {
	if !strings.ContainsFunc(typed, unicode.IsLetter) || !strings.Contains(typed, ",") && strings.IndexFunc(typed, unicode.IsLetter) > 0 {
		if d.Size, err = noun.Whole(typed, 1, plain.MaxOwnSeats); err != nil {
			return fmt.Errorf("SEATS: %w", err)
		}
		return nil
	}
	for name := range strings.SplitSeq(typed, ",") {
		if err := signed.CheckName("SEATS", name); err != nil {
			return err
		}
		d.Seats, d.Size = append(d.Seats, apiv1.OwnSeat{Name: name}), d.Size+1
	}
	return nil
}
