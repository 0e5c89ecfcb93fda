package base

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// maxPrices is the maximum number of products with a price.
const maxPrices = 1000

// MaxPrice is the highest price, in cents.
const MaxPrice = 100_000_000_000

// Prices returns the yearly price of a seat in cents, by ProductKey. Only reports use prices.
func (t *Tables) Prices() Quantities { return t.Meta.Prices }

// pricesWith validates changes, and returns the prices that would result. A price of 0 removes the entry.
func (t *Tables) pricesWith(changes []*fsmpb.Quantity) (Quantities, error) {
	prices := t.Meta.Prices
	for _, change := range changes {
		product := change.GetName()
		cents := change.GetN()
		prices = prices.With(Quantities{{product, cents}})
		prices = slices.DeleteFunc(prices, func(q Quantity) bool { return q.N == 0 })
		if len(prices) > maxPrices {
			return nil, fmt.Errorf("prices: the limit of %d products with a price has been reached", maxPrices)
		}
		// A product's key has the same form as a contract's name: NAME or VENDOR:NAME.
		err := cmp.Or(
			signed.CheckContractName("product", product),
			plain.CheckRange("cents", cents, 0, MaxPrice),
		)
		if err != nil {
			return nil, err
		}
	}
	return prices, nil
}
