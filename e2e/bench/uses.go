package main

import (
	"context"
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// countedProduct is also the name of its contract and its pool.
const countedProduct = "credits"

const countedGrants = `products:
  credits: {model: counted, quantity: 1000000000, every: month}
`

// useOperation sells an allowance. The operation spends one use of it, with the same body as a checkout.
func (l *licet) useOperation(ctx context.Context, c *caller) (operation, error) {
	if err := l.putContract(ctx, countedProduct, 2099, countedGrants); err != nil {
		return nil, err
	}
	err := l.createActivePool(apiv1.PoolDefinition{
		Name: countedProduct, Contract: countedProduct, Size: 1,
		Products: map[string]apiv1.PoolProduct{countedProduct: {}},
	})

	c.idPrefix = "" // the id must be a version 7 UUID (rule X3)
	return func(_ context.Context, _, n int) error {
		ms := time.Now().UnixMilli()
		id := fmt.Sprintf("%08x-%04x-7000-8000-%012x", ms>>16, ms&0xffff, n)
		return c.exchange("POST", "/v1/uses", id, appendCheckout(nil, countedProduct, countedProduct, n), nil)
	}, err
}

// spentUses returns what was spent in this month.
func (l *licet) spentUses(ctx context.Context) (int, error) {
	response, err := l.client.Explain(ctx, apiv1.Checkout{Product: countedProduct, User: "anybody", Client: "any"})
	if err != nil {
		return 0, err
	}
	return int(response.Value.Balance.Used), nil
}
