package noun

import (
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// A pool that has shrunk still shows the job on a seat that it has lost.
func TestRemovedSeatShowsItsJob(t *testing.T) {
	list := ResourcesOf(apiv1.Pool{Definition: apiv1.PoolDefinition{Size: 2}},
		[]apiv1.Lease{{ID: 7, SeatNumbers: &[]uint32{3}}})
	if len(list) != 3 || list[2].Lease.ID != 7 || ResourceState(list[2]) != "in use, then removed" {
		t.Errorf("got seats %+v, want three, the last one removed but in use by lease 7", list)
	}
}

// A narrow terminal keeps a ticket's selection, and has no product that repeats the pool. A script still gets both.
func TestSelectionOutranksProduct(t *testing.T) {
	for product, wantOnTerminal := range map[string]bool{"lab": false, "rig": true} {
		tickets := []apiv1.Ticket{{Pool: "lab", Product: product, Where: "mcu=stm32"}}
		header, _ := TicketColumns.Short(tickets).List(tickets)
		text := strings.Join(header, " ")
		if strings.Contains(text, "|PRODUCT ") != wantOnTerminal || !strings.Contains(text, "PRODUCT|PRODUCT|") ||
			!strings.Contains(text, "WHERE"+string(Keep)) {
			t.Errorf("the product %s has the header %s", product, text)
		}
	}
}
