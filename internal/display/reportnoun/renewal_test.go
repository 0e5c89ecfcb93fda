package reportnoun_test

import (
	"testing"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/report"
)

func TestOnlyAChargeWithoutAPriceHasNoAmount(t *testing.T) {
	t.Parallel()
	charges := []report.Charge{{Priced: true}, {}, {Priced: true, Amount: 1.5}}
	_, rows := reportnoun.Charges("user", "EUR").List(charges)
	amount := func(row int) string { return noun.FormatValue(rows[row][5]) }
	if amount(0) != "0.00" || amount(1) != "" || amount(2) != "1.50" {
		t.Errorf("the rows are %v, want the amounts 0.00, none and 1.50", rows)
	}
}
