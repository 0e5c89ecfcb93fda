package rig_test

import (
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/desktop/rig"
)

// V13: a suspended job with several kinds of rig waits for the very same ones.
func TestRequestSameParts(t *testing.T) {
	checkout := apiv1.Checkout{Parts: []apiv1.CheckoutPart{{Count: 2, Where: map[string]string{"bus": "can"}}, {}}}
	again := rig.RequestSame(checkout, apiv1.Lease{SeatNumbers: &[]uint32{2, 5, 7}})
	got := rig.SelectionOf(checkout) + " / " + rig.SelectionOf(again)
	if got != "2x bus=can, plus any / seat 2, plus seat 5, plus seat 7" {
		t.Errorf("the first request and the second are %s", got)
	}
}
