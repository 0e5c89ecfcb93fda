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
const maxProducts = 16

func alsoFlag() cli.Flag {
	return &cli.StringSliceFlag{
		Name: "also",
		Usage: "also check out `SEATS` of another product: PRODUCT or POOL/PRODUCT, " +
			"optionally followed by =COUNT or @SEAT; you can repeat the flag",
	}
}

// addAlsoCheckouts returns the first request, and those of --also.
func addAlsoCheckouts(s *command.Session, first apiv1.Checkout) ([]apiv1.Checkout, error) {
	checkouts := []apiv1.Checkout{first}
	if n := len(s.StringSlice("also")) + 1; n > maxProducts {
		return nil, s.Usagef("--also: the job asks for %d products, but the maximum is %d", n, maxProducts)
	}
	for _, text := range s.StringSlice("also") {
		checkout, err := parseAlso(text, first)
		if err != nil {
			return nil, s.Usagef("--also %.80q: %v", text, err)
		}
		// Two names count as one product if the job would get the same environment variables for them.
		sameProduct := func(other apiv1.Checkout) bool {
			return variablePrefix(other.Product) == variablePrefix(checkout.Product)
		}
		if slices.ContainsFunc(checkouts, sameProduct) {
			return nil, s.Usagef("--also: %s is named twice. "+
				"For several seats of one product, use --count, or --also %s=2",
				checkout.Product, checkout.Product)
		}
		checkouts = append(checkouts, checkout)
	}
	return checkouts, nil
}

// parseAlso parses [POOL/]PRODUCT[=COUNT|@SEAT]. The user, the host and the other terms are copied from checkout.
func parseAlso(text string, checkout apiv1.Checkout) (_ apiv1.Checkout, err error) {
	checkout.Pool = ""
	checkout.Vendor = ""
	checkout.Project = ""
	checkout.Count = 0
	checkout.Seat = ""
	var suffixErr, poolErr error
	if rest, seat, named := strings.Cut(text, "@"); named {
		text = rest
		checkout.Seat = seat
		suffixErr = signed.CheckName("SEAT", seat)
	} else if rest, count, counted := strings.Cut(text, "="); counted {
		text = rest
		checkout.Count, suffixErr = humanize.ParseUint(count, 1, signed.MaxQuantity)
	}
	if pool, rest, named := strings.Cut(text, "/"); named {
		text = rest
		checkout.Pool = pool
		poolErr = signed.CheckName("POOL", pool)
	}
	checkout.Product = text
	return checkout, cmp.Or(suffixErr, poolErr, signed.CheckName("PRODUCT", text))
}

// sharedPoolsGroup names the group of all shared pools. A group is a set of requests that can compete for the same
// seats, and shared pools compete for the seats of their contracts. The ~ sorts the group after the name of any pool.
const sharedPoolsGroup = "~shared"

// orderRequests sorts requests into the order in which all jobs check out seats, which prevents deadlocks. Each pool
// that has seats of its own is a group, and the shared pools together are the last group. A dry run finds each
// request's pool, and also reports a denial before the job has waited for anything.
func orderRequests(
	ctx context.Context, s *command.Session, c *client.Client, checkouts []apiv1.Checkout,
) ([]*productRequest, error) {
	if len(checkouts) == 1 {
		return []*productRequest{{checkout: checkouts[0]}}, nil
	}
	var requests []*productRequest
	for _, checkout := range checkouts {
		req, err := resolveRequest(ctx, s, c, checkout)
		if err != nil {
			return nil, explainDenial(s, c, checkout, err)
		}
		requests = append(requests, req)
	}
	slices.SortFunc(requests, func(a, b *productRequest) int {
		return cmp.Or(strings.Compare(a.group, b.group), strings.Compare(a.checkout.Product, b.checkout.Product))
	})
	return requests, nil
}

// resolveRequest finds the pool and the group of a request.
func resolveRequest(
	ctx context.Context, s *command.Session, c *client.Client, checkout apiv1.Checkout,
) (*productRequest, error) {
	if pool := borrowedPool(s, c, checkout); pool != "" {
		// Another job may be using the borrowed seat, so this request needs a group too. A request that names a vendor
		// stays unchanged, because only the cluster knows whether the pool is that vendor's.
		if checkout.Vendor == "" {
			checkout.Pool = pool
		}
		return &productRequest{checkout: checkout, group: pool}, nil
	}
	// Let the cluster choose the pool in a dry run, and then name that pool in place of the vendor.
	dryRun := checkout
	dryRun.Job = "" // older nodes reject a job's name
	answer, err := c.Checkout(client.WithDryRun(ctx), dryRun)
	switch {
	case err != nil:
		return nil, err
	case answer.Value.Lease != nil:
		checkout.Pool = answer.Value.Lease.Pool
		checkout.Vendor = ""
	case answer.Value.Ticket != nil:
		checkout.Pool = answer.Value.Ticket.Pool
		checkout.Vendor = ""
	}
	req := &productRequest{checkout: checkout, group: checkout.Pool}
	if !checkout.Queue {
		return req, nil // a job that doesn't wait can't deadlock
	}
	err = c.RetryInOutage(ctx, func() error {
		pool, err := c.Pool(ctx, checkout.Pool)
		if err == nil && pool.Value.Definition.Shared {
			req.group = sharedPoolsGroup
		}
		return err
	})
	return req, err
}
