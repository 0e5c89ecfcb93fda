package fold

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
)

func TestHasOnlyRenewals(t *testing.T) {
	lease := func(renewals uint64) *fsmpb.Outcome {
		record := &fsmpb.LeaseRecord{Id: 7, User: "ann", Renewals: renewals}
		return &fsmpb.Outcome{Index: 3, Result: &fsmpb.Outcome_Lease{Lease: &fsmpb.LeaseStatus{Lease: record}}}
	}
	renewal, moved, resized := lease(300), lease(1), lease(1)
	moved.SeatChanges = []*fsmpb.SeatChange{{Lease: 7}}
	resized.Followed = []*fsmpb.PoolRecord{{}}

	for name, c := range map[string]struct {
		items []*fsmpb.Outcome
		want  bool
	}{
		"renewals":       {[]*fsmpb.Outcome{renewal, lease(1)}, true},
		"no items":       {nil, false},
		"an empty item":  {[]*fsmpb.Outcome{renewal, {}}, false},
		"a checkout":     {[]*fsmpb.Outcome{renewal, lease(0), renewal}, false},
		"a refusal":      {[]*fsmpb.Outcome{renewal, {Refusal: &fsmpb.Refusal{Code: "lease_ended"}}}, false},
		"a moved seat":   {[]*fsmpb.Outcome{renewal, moved}, false},
		"a resized pool": {[]*fsmpb.Outcome{renewal, resized}, false},
	} {
		bulk := &fsmpb.Outcome{Index: 3, Result: &fsmpb.Outcome_Bulk{Bulk: &fsmpb.BulkDone{Outcomes: c.items}}}
		encoded, err := proto.Marshal(bulk)
		if err != nil {
			t.Fatal(err)
		}
		if got := hasOnlyRenewals(encoded); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
		if hasOnlyRenewals(encoded[:len(encoded)/2]) {
			t.Errorf("%s: half of the outcome counts as renewals", name)
		}
	}
}
