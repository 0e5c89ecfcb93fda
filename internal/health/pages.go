package health

import (
	"context"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// pageSize is the largest number of items that a node lists at once.
const pageSize = 1000

// readAll returns the items of all pages of a list. fetch gets the page after a cursor. unpack returns a page's items
// and the next cursor, which is zero on the last page.
func readAll[Page, Item any, Cursor comparable](
	fetch func(after Cursor) (*client.Answer[Page], error), unpack func(Page) ([]Item, Cursor),
) ([]Item, error) {
	var all []Item
	var after, zero Cursor
	for {
		page, err := fetch(after)
		if err != nil {
			return nil, err
		}
		items, next := unpack(page.Value)
		all = append(all, items...)
		switch next {
		case zero:
			return all, nil
		case after:
			return nil, fmt.Errorf("%s: the next page of the list is one that was already read", page.Endpoint)
		}
		after = next
	}
}

func allContracts(ctx context.Context, c *client.Client) ([]apiv1.Contract, error) {
	fetch := func(after string) (*client.Answer[apiv1.ContractList], error) {
		return c.Contracts(ctx, client.ContractPage{After: after})
	}
	return readAll(fetch, func(page apiv1.ContractList) ([]apiv1.Contract, string) { return page.Contracts, page.Next })
}

func allInstances(ctx context.Context, c *client.Client) ([]apiv1.Instance, error) {
	fetch := func(after uint64) (*client.Answer[apiv1.InstanceList], error) {
		return c.Instances(ctx, client.InstancePage{After: after, Limit: pageSize})
	}
	return readAll(fetch, func(page apiv1.InstanceList) ([]apiv1.Instance, uint64) { return page.Instances, page.Next })
}

func allPools(ctx context.Context, c *client.Client) ([]apiv1.Pool, error) {
	fetch := func(after string) (*client.Answer[apiv1.PoolList], error) {
		return c.Pools(ctx, client.PoolPage{After: after, Limit: pageSize})
	}
	return readAll(fetch, func(page apiv1.PoolList) ([]apiv1.Pool, string) { return page.Pools, page.Next })
}

// AllTokens reads all pages of a list of tokens. list is a client's method Tokens or RevokedTokens.
func AllTokens(
	ctx context.Context,
	list func(context.Context, client.NumberPage, ...client.ReadOption) (*client.Answer[apiv1.TokenList], error),
) ([]apiv1.Token, error) {
	fetch := func(after uint64) (*client.Answer[apiv1.TokenList], error) {
		return list(ctx, client.NumberPage{After: after})
	}
	return readAll(fetch, func(page apiv1.TokenList) ([]apiv1.Token, uint64) { return page.Tokens, page.Next })
}
