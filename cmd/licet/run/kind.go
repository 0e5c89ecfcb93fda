package run

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// maxProducts is how many products one job can check out.
const maxKinds = 16

func alsoFlag() cli.Flag {
	return &cli.StringSliceFlag{
		Name: "also",
		Usage: "also check out `SEATS` of another product: PRODUCT or POOL/PRODUCT, " +
			"optionally followed by =COUNT or @SEAT; you can repeat the flag",
	}
}

// withAlso returns the first request, and those of --also.
func withAlso(s *command.Session, first apiv1.Checkout) ([]apiv1.Checkout, error) {
	asks := []apiv1.Checkout{first}
	if n := len(s.StringSlice("also")) + 1; n > maxKinds {
		return nil, s.Usagef("--also: the job asks for %d products, but the maximum is %d", n, maxKinds)
	}
	for _, text := range s.StringSlice("also") {
		ask, err := alsoOf(text, first)
		if err != nil {
			return nil, s.Usagef("--also %.80q: %v", text, err)
		}
		sameProduct := func(other apiv1.Checkout) bool { return prefixOf(other.Product) == prefixOf(ask.Product) }
		if slices.ContainsFunc(asks, sameProduct) {
			return nil, s.Usagef("--also: %s is named twice. "+
				"For several seats of one product, use --count, or --also %s=2",
				ask.Product, ask.Product)
		}
		asks = append(asks, ask)
	}
	return asks, nil
}

// parseAlso parses [POOL/]PRODUCT[=COUNT|@SEAT]. The user, the host and the other terms are copied from checkout.
func alsoOf(text string, ask apiv1.Checkout) (_ apiv1.Checkout, err error) {
	ask.Pool = ""
	ask.Vendor = ""
	ask.Project = ""
	ask.Count = 0
	ask.Seat = ""
	var suffixErr, poolErr error
	if rest, seat, named := strings.Cut(text, "@"); named {
		text = rest
		ask.Seat = seat
		suffixErr = signed.CheckName("SEAT", seat)
	} else if rest, count, counted := strings.Cut(text, "="); counted {
		text = rest
		ask.Count, suffixErr = humanize.ParseUint(count, 1, signed.MaxQuantity)
	}
	if pool, rest, named := strings.Cut(text, "/"); named {
		text = rest
		ask.Pool = pool
		poolErr = signed.CheckName("POOL", pool)
	}
	ask.Product = text
	return ask, cmp.Or(suffixErr, poolErr, signed.CheckName("PRODUCT", text))
}

// sharedPools is the group of all shared pools, which can draw on the same seats of a contract. It sorts after the
// name of any pool.
const sharedPools = "~shared"

// orderRequests sorts requests into the order in which all jobs check out seats, which prevents deadlocks. Each pool
// that has seats of its own is a group, and the shared pools together are the last group. A dry run finds each
// request's pool, and also reports a denial before the job has waited for anything.
func putInOrder(ctx context.Context, s *command.Session, c *client.Client, asks []apiv1.Checkout) ([]*seatKind, error) {
	if len(asks) == 1 {
		return []*seatKind{{ask: asks[0]}}, nil
	}
	var kinds []*seatKind
	for _, ask := range asks {
		k, err := kindOf(ctx, s, c, ask)
		if err != nil {
			return nil, withRealCause(s, c, ask, err)
		}
		kinds = append(kinds, k)
	}
	slices.SortFunc(kinds, func(a, b *seatKind) int {
		return cmp.Or(strings.Compare(a.group, b.group), strings.Compare(a.ask.Product, b.ask.Product))
	})
	return kinds, nil
}

// kindOf finds the pool and the group of a request.
func kindOf(ctx context.Context, s *command.Session, c *client.Client, ask apiv1.Checkout) (*seatKind, error) {
	if pool := borrowedFrom(s, c, ask); pool != "" {
		// A job may have to wait for a borrowed rig, too. Only the cluster knows which vendor a pool belongs to.
		if ask.Vendor == "" {
			ask.Pool = pool
		}
		return &seatKind{ask: ask, group: pool}, nil
	}
	dry := ask
	dry.Job = ""
	a, err := c.Checkout(client.WithDryRun(ctx), dry)
	switch {
	case err != nil:
		return nil, err
	case a.Value.Lease != nil:
		ask.Pool, ask.Vendor = a.Value.Lease.Pool, ""
	case a.Value.Ticket != nil:
		ask.Pool, ask.Vendor = a.Value.Ticket.Pool, ""
	}
	k := &seatKind{ask: ask, group: ask.Pool}
	if !ask.Queue {
		return k, nil // a job that doesn't wait can't deadlock
	}
	return k, c.RetryInOutage(ctx, func() error {
		pool, err := c.Pool(ctx, ask.Pool)
		if err == nil && pool.Value.Definition.Shared {
			k.group = sharedPools
		}
		return err
	})
}
