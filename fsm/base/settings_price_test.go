package base_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func TestPricesAreBounded(t *testing.T) {
	s := fsm.New()
	refused := func(product string, cents uint64) bool {
		_, refusal := base.NewState(s.BaseTables(), &s.Current).PutSettings(PriceBody(product, cents).GetPutSettings())
		return refusal != nil
	}
	const maxPrices = 1000
	for i := range maxPrices {
		Equal(t, "within the limits", refused(fmt.Sprint("north:p", i), base.MaxPrice), false)
	}
	Equal(t, "refused", []bool{
		refused("cad", 1), refused("north:p1", base.MaxPrice+1), refused("north:p1", 0), refused("a b", 1),
		refused("cad", 1),
	}, []bool{true, true, false, true, false})
}
