package seats

import (
	"cmp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/noun"
)

// maxKinds is how many kinds of seats one job can take.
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
		if slices.ContainsFunc(asks, func(x apiv1.Checkout) bool { return prefixOf(x.Product) == prefixOf(ask.Product) }) {
			return nil, s.Usagef("--also: %s is named twice. For several seats of one product, use --count, or --also %s=2", ask.Product, ask.Product)
		}
		asks = append(asks, ask)
	}
	return asks, nil
}

// alsoOf reads [POOL/]PRODUCT[=COUNT|@SEAT]. Who asks, and on what terms, is as in the first request.
func alsoOf(text string, ask apiv1.Checkout) (_ apiv1.Checkout, err error) {
	ask.Pool, ask.Vendor, ask.Project, ask.Count, ask.Seat = "", "", "", 0, ""
	var errs [3]error
	if rest, seat, named := strings.Cut(text, "@"); named {
		text, ask.Seat, errs[0] = rest, seat, signed.CheckName("SEAT", seat)
	} else if rest, count, counted := strings.Cut(text, "="); counted {
		text = rest
		ask.Count, errs[0] = noun.Whole(count, 1, signed.MaxQuantity)
	}
	if pool, rest, named := strings.Cut(text, "/"); named {
		text, ask.Pool, errs[1] = rest, pool, signed.CheckName("POOL", pool)
	}
	ask.Product, errs[2] = text, signed.CheckName("PRODUCT", text)
	return ask, cmp.Or(errs[:]...)
}

// putInOrder sorts requests into the order in which all jobs take their seats, so that no two wait
// for each other. That needs their pools, which a dry run chooses. It also tells of a refusal before
// the job has waited for anything.
func putInOrder(s *command.Session, c *client.Client, asks []apiv1.Checkout) error {
	if len(asks) == 1 {
		return nil
	}
	for i, ask := range asks {
		if pool := borrowedFrom(s, c, ask); pool != "" {
			// A job may have to wait for a borrowed rig, too. Only the cluster can tell whose a pool is.
			if ask.Vendor == "" {
				asks[i].Pool = pool
			}
			continue
		}
		ask.Job = ""
		a, err := c.Checkout(client.WithDryRun(s.Ctx()), ask)
		switch {
		case err != nil:
			return withRealCause(s, c, ask, err)
		case a.Value.Lease != nil:
			asks[i].Pool, asks[i].Vendor = a.Value.Lease.Pool, ""
		case a.Value.Ticket != nil:
			asks[i].Pool, asks[i].Vendor = a.Value.Ticket.Pool, ""
		}
	}
	slices.SortFunc(asks, func(a, b apiv1.Checkout) int {
		return cmp.Or(strings.Compare(a.Pool, b.Pool), strings.Compare(a.Product, b.Product))
	})
	return nil
}
