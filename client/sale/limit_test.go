package sale_test

import (
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client/sale"
)

// C2: the cluster checks a key's limit also for a period that is over, as that of a late payment may be.
func TestPastPeriodSharesSessions(t *testing.T) {
	order := sale.Order{
		Customer: "ann@example.com", Product: "cad", Reference: "late", Seats: 4, From: day(0), Expires: day(30),
	}
	d, err := sale.Next(order, apiv1.CustomerContracts{}, sale.Vendor{Sessions: 1000}, day(60))
	if err != nil {
		t.Fatal(err)
	}
	if got := d.Contract.Terms["cad"].Sessions; got != 250 {
		t.Errorf("each of 4 seats has %d of the key's 1000 sessions", got)
	}
}
