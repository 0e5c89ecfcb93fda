package sale_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/licet/licet/client/sale"
	"github.com/licet/licet/fsm/signed"
)

// expectPacks checks the paid packs of all contracts, each as its name, its uses and the year of its end.
func (c *cluster) expectPacks(want ...string) {
	c.t.Helper()
	var got []string
	for _, x := range c.contracts {
		for _, o := range x.periods[0].Sale.Orders {
			if o.AddedUses > 0 && o.State == signed.Paid {
				got = append(got, fmt.Sprint(o.Pack(), ": ", o.AddedUses, " until ", o.End.Year()))
			}
		}
	}
	if !slices.Equal(got, want) {
		c.t.Fatalf("Ann has the packs %q, want %q", got, want)
	}
}

// X1, M14: a repeat adds nothing, and a refund takes back one pack for good.
func TestPacks(t *testing.T) {
	c := &cluster{t: t}
	first := sale.Order{Reference: "1", AddUses: 500}
	c.sell(day(0), first)
	c.sell(day(1), sale.Order{Reference: "2", AddUses: 100, AddDays: 400})
	c.sell(day(2), first)
	c.expectPacks("order 1: 500 until 9900", "order 2: 100 until 2031")

	c.sell(day(3), refund("1"))
	c.sell(day(4), first)
	c.expectPacks("order 2: 100 until 2031")
	if err := c.try(day(5), sale.Order{Reference: "3", AddSeats: 1, AddDays: 5}); !errors.Is(err, sale.ErrRefused) {
		t.Errorf("seats of a counted product: %v, want a refusal", err)
	}
}

// X1: a trial has one total, and none follows a purchase.
func TestTrialOfUses(t *testing.T) {
	c := &cluster{t: t}
	trial := sale.Order{AddUses: 20, TrialDays: 14}
	c.sell(day(0), trial)
	c.sell(day(1), trial)
	c.sell(day(2), sale.Order{AddUses: 30, TrialDays: 14})
	c.sell(day(3), sale.Order{Reference: "1", AddUses: 500})
	c.expectPacks("trial: 30 until 2030", "order 1: 500 until 9900")
	if err := c.try(day(4), sale.Order{AddUses: 99, TrialDays: 30}); !errors.Is(err, sale.ErrBought) {
		t.Errorf("a trial after a purchase: %v, want ErrBought", err)
	}
}
