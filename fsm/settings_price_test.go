package fsm

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
)

func priceBody(product string, cents uint64) *fsmpb.Body {
	settings := &fsmpb.Settings{
		Prices: []*fsmpb.Quantity{{Name: product, N: cents}}, MissedPerThousand: new(cents % 7), Currency: new("CHF"),
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: settings}}}
}

func TestPricesAreBounded(t *testing.T) {
	s := New()
	refused := func(product string, cents uint64) bool {
		_, refusal := s.BaseState(&s.Current).PutSettings(priceBody(product, cents).GetPutSettings())
		return refusal != nil
	}
	for i := range base.MaxPrices {
		equal(t, "within the limits", refused(fmt.Sprint("north:p", i), base.MaxPrice), false)
	}
	equal(t, "refused", []bool{
		refused("cad", 1), refused("north:p1", base.MaxPrice+1), refused("north:p1", 0), refused("a b", 1),
		refused("cad", 1),
	}, []bool{true, true, false, true, false})
}
