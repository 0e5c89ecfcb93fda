package run

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/desktop/enclosing"
	"github.com/licet/licet/internal/desktop/rig"
	"github.com/licet/licet/internal/humanize"
)

// Each thing that a job needs has a name, which is its product unless --also gives another. The name begins its
// variables, and its conditions in --where. Different resources from one pool are parts of one request, which the
// cluster grants all at once (rule V13).

const maxProducts = 16

// requestsOfJob returns the first request, and those of --also.
func requestsOfJob(s *command.Session, first apiv1.Checkout) (requests []*productRequest, _ error) {
	if n := len(s.StringSlice("also")) + 1; n > maxProducts {
		return nil, s.Usagef("--also: the job asks for %d products, but the maximum is %d", n, maxProducts)
	}
	names, checkouts := []string{first.Product}, []*apiv1.Checkout{&first}
	for _, text := range s.StringSlice("also") {
		name, checkout, err := parseAlso(text, first)
		if err != nil {
			return nil, s.Usagef("--also %.80q: %v", text, err)
		}
		// Two names count as one if the job would get the same environment variables for them.
		isSame := func(other string) bool { return variablePrefix(other) == variablePrefix(name) }
		if slices.ContainsFunc(names, isSame) {
			return nil, s.Usagef("--also: %s is named twice. For another kind of resource, give it a name, as in "+
				"--also second:%s. For several equal seats, use --count, or --also %s=2",
				name, text[strings.Index(text, ":")+1:], checkout.Product)
		}
		names, checkouts = append(names, name), append(checkouts, &checkout)
	}
	if err := seatrequest.ReadWhere(s, names, checkouts...); err != nil {
		return nil, err
	}

	for i, checkout := range checkouts {
		at := slices.IndexFunc(requests, func(req *productRequest) bool {
			pool := req.checkout.Pool
			return req.checkout.Product == checkout.Product && (pool == "" || cmp.Or(checkout.Pool, pool) == pool)
		})
		if at < 0 {
			requests = append(requests, &productRequest{checkout: *checkout, names: []string{names[i]}})
		} else if err := requests[at].addPart(names[i], *checkout); err != nil {
			return nil, s.Usagef("--also: %v", err)
		}
	}
	return requests, nil
}

// addPart adds another kind of resource to a request.
func (req *productRequest) addPart(name string, other apiv1.Checkout) error {
	partOf := func(x apiv1.Checkout) apiv1.CheckoutPart {
		return apiv1.CheckoutPart{Count: max(x.Count, 1), Seat: x.Seat, Where: x.Where}
	}
	checkout := &req.checkout
	if len(checkout.Parts) == 0 {
		checkout.Parts = []apiv1.CheckoutPart{partOf(*checkout)}
		checkout.Count, checkout.Seat, checkout.Where = max(checkout.Count, 1), "", nil
	}

	req.names = append(req.names, name)
	checkout.Pool = cmp.Or(checkout.Pool, other.Pool)
	checkout.Parts = append(checkout.Parts, partOf(other))
	checkout.Count += max(other.Count, 1)
	if checkout.Count > selection.MaxInParts {
		return fmt.Errorf("%d different resources of %s exceed the limit of %d",
			checkout.Count, checkout.Product, selection.MaxInParts)
	}
	return nil
}

// parseAlso parses [NAME:][POOL/]PRODUCT[=COUNT|@SEAT]. The user, the host and the other terms come from checkout.
func parseAlso(text string, checkout apiv1.Checkout) (name string, _ apiv1.Checkout, _ error) {
	checkout.Pool, checkout.Vendor, checkout.Project, checkout.Seat, checkout.Count = "", "", "", "", 0
	var nameErr, suffixErr, poolErr error
	if prefix, rest, named := strings.Cut(text, ":"); named {
		name, text = prefix, rest
		nameErr = signed.CheckName("NAME", name)
	}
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
	return cmp.Or(name, text), checkout, cmp.Or(nameErr, suffixErr, poolErr, signed.CheckName("PRODUCT", text))
}

func variablePrefix(name string) string {
	return "LICET_OF_" + strings.NewReplacer("-", "_", ".", "_").Replace(strings.ToUpper(name)) + "_"
}

// environ returns the program's environment: the inherited one, plus the variables that describe the job's seats.
// Each name gets LICET_OF_NAME_*, and the main product also gets LICET_*. LICET_HELD is for nested jobs.
func (set *seatSet) environ(inherited []string) []string {
	environ := slices.Clone(inherited)
	held := set.session.Getenv(enclosing.Variable)
	for _, req := range set.requests {
		for i, lease := range req.leaseOfEachName() {
			prefix := variablePrefix(req.names[i])
			environ = seatrequest.WithLease(environ, prefix, lease)
			environ = seatrequest.WithoutVariables(environ, prefix+"POOL=")
			environ = append(environ, prefix+"POOL="+lease.Pool)
			if req.names[i] == set.mainProduct {
				environ = seatrequest.WithLease(environ, "LICET_", lease)
			}
		}
		lease := req.initialLease
		if lease.Borrow {
			lease.Count, lease.Units = req.checkout.Count, 0 // other programs may use the rest of the borrow
		}
		held = humanize.JoinNonEmpty(",", held, enclosing.Format(lease))
	}
	return append(seatrequest.WithoutVariables(environ, enclosing.Variable+"="), enclosing.Variable+"="+held)
}

// leaseOfEachName divides the request's first lease among its parts.
func (req *productRequest) leaseOfEachName() (list []apiv1.Lease) {
	if req.initialLease.PartNumbers == nil {
		return []apiv1.Lease{req.initialLease}
	}
	numbers := *req.initialLease.PartNumbers
	for _, part := range req.checkout.Parts {
		n := min(part.Count, uint64(len(numbers)))
		list, numbers = append(list, rig.Only(req.initialLease, numbers[:n])), numbers[n:]
	}
	return list
}
