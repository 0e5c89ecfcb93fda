package remote

import (
	"context"
	"net/url"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/report"
)

// MaxListLimit is the largest number of items that the API returns at once.
const MaxListLimit = 1000

// LocalRead reads a node's state without asking the leader. The state is current enough, because the node caught up
// with the cluster when it identified the user.
var LocalRead = client.Stale()

// Viewer is a user who looks at a cluster, with a client that acts as them.
type Viewer struct {
	Ctx context.Context
	// Client calls the API with the user's token.
	Client *client.Client
	User   apiv1.Principal
	Zone   *time.Location
	Now    time.Time
	// ReportContext returns the context for a report, which ends when the user can wait no longer.
	ReportContext func() (context.Context, context.CancelFunc)
}

// HasRight reports whether the user's role and scope include a right.
func (v *Viewer) HasRight(right roles.Right) bool {
	scope := roles.Scope{
		Site:     v.User.Site,
		Customer: v.User.Customer,
		Only:     v.User.Only,
		Names:    v.User.Names,
		ReadOnly: v.User.Token != nil && v.User.Token.ReadOnly,
	}
	p := roles.Principal{Role: roles.Role(v.User.Role), Scope: scope}
	return p.DenialReason(right) == ""
}

// ReadAll returns a whole list from the API. read returns the items after a cursor, and the next cursor.
func ReadAll[T any, K comparable](read func(after K, limit int) (items []T, next K, err error)) (all []T, err error) {
	var after, none K
	for {
		items, next, err := read(after, MaxListLimit)
		if err != nil {
			return nil, err
		}
		all = append(all, items...)
		if next == none {
			return all, nil
		}
		after = next
	}
}

// Read makes an API call with one argument on the node's state, as in v.Read(v.Client.Pool, "lab"). After an error,
// the value is empty.
func (v *Viewer) Read[A, T any](
	call func(context.Context, A, ...client.ReadOption) (*client.Answer[T], error), arg A,
) (T, error) {
	return Value(call(v.Ctx, arg, LocalRead))
}

// Value unwraps the result of an API call. After an error, the value is empty.
func Value[T any](resp *client.Answer[T], err error) (value T, _ error) {
	if err != nil {
		return value, err
	}
	return resp.Value, nil
}

// Report runs a report on the node's state.
func (v *Viewer) Report(ctx context.Context, question report.Question) (*report.Answer, error) {
	return Ask(ctx, v.Client, question, func(int) {}, LocalRead)
}

// ReadContract returns a contract. If the user may not read contracts, the result has only the ID, and its revision
// is 0.
func (v *Viewer) ReadContract(id string) (*apiv1.Contract, error) {
	if !v.HasRight(roles.MayReadContracts) {
		return &apiv1.Contract{ID: id}, nil
	}
	contract, err := v.Read(v.Client.Contract, id)
	if err != nil {
		return nil, err
	}
	return &contract, nil
}

// ManyCustomers sums up the hosted customers who need no attention, if they have too many pools for a page to read.
// The filter then leaves them out of a list. Otherwise the sum is nil, and the filter does nothing.
func (v *Viewer) ManyCustomers() (*apiv1.RoutinePools, client.ReadOption) {
	if v.HasRight(roles.MayRead) {
		// After an error, the page reads everything, and reports its own errors.
		list, _ := Value(v.Client.Pools(v.Ctx, client.PoolPage{Limit: 1}, client.NeedingAttention(), LocalRead))
		if list.Routine != nil && list.Routine.Pools > contracts.ManyCustomers {
			return list.Routine, client.NeedingAttention()
		}
	}
	return nil, func(url.Values) {}
}

// AllContracts returns the contracts that the user may read.
func (v *Viewer) AllContracts(filters ...client.ReadOption) ([]apiv1.Contract, error) {
	if !v.HasRight(roles.MayReadContracts) {
		return nil, nil
	}
	return ReadAll(func(after string, limit int) ([]apiv1.Contract, string, error) {
		page := client.ContractPage{After: after, Limit: limit}
		list, err := Value(v.Client.Contracts(v.Ctx, page, append(filters, LocalRead)...))
		return list.Contracts, list.Next, err
	})
}

// AllPools returns the pools that the user may list.
func (v *Viewer) AllPools(filters ...client.ReadOption) ([]apiv1.Pool, error) {
	if !v.HasRight(roles.MayList) {
		return nil, nil
	}
	return ReadAll(func(after string, limit int) ([]apiv1.Pool, string, error) {
		page := client.PoolPage{After: after, Limit: limit}
		list, err := Value(v.Client.Pools(v.Ctx, page, append(filters, LocalRead)...))
		return list.Pools, list.Next, err
	})
}
