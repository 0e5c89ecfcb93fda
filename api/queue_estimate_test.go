package api_test

import (
	"testing"

	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm/fsmpb"
)

func TestNoEstimateBehindOtherProducts(t *testing.T) {
	t.Parallel()
	for productPosition, want := range map[uint64]uint64{0: 2, 1: 0, 9: 0, 10: 2, 100: 2} {
		status := &fsmpb.TicketStatus{Ahead: 99, ProductPosition: productPosition, WaitMs: 1500}
		if got := convert.Ticket(status).EstimatedWait; got != want {
			t.Errorf("position 100, and %d for the product: %d s instead of %d", productPosition, got, want)
		}
	}
}
