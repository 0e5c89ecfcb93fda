package reportnoun_test

import (
	"testing"

	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/report"
)

func TestOnlyAChargeWithoutAPriceHasNoAmount(t *testing.T) {
	t.Parallel()
	_, rows := reportnoun.Charges("user").List([]report.Charge{{Priced: true}, {}, {Amount: 1.5}})
	const amount = 4
	if rows[0][amount] != "0.00" || rows[1][amount] == "0.00" || rows[2][amount] != "1.50" {
		t.Errorf("the rows are %q, want the amounts 0.00, none and 1.50", rows)
	}
}
