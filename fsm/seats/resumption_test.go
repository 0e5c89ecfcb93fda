package seats_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func renewalOf(lease, resumption uint64) *fsmpb.Body {
	body := RenewalBody(lease, Holder(1))
	body.GetRenew().Resumption = resumption
	return body
}

func checkInOf(lease, resumption uint64) *fsmpb.Body {
	body := CheckInBody(lease, Holder(1))
	body.GetCheckIn().Resumption = resumption
	return body
}

func replacementOf(lease, resumption uint64) *fsmpb.Body {
	return CheckoutBody(&fsmpb.Checkout{
		Pool: "p", Product: "f", User: "b", Client: "h", Count: 5, Holder: Holder(2),
		Replaces: &fsmpb.Replaced{Lease: lease, Holder: Holder(1), Resumption: resumption},
	})
}

func reportOf(lease, resumption uint64) *fsmpb.Body {
	body := OutageBody()
	body.GetReportOutage().Resumptions = []*fsmpb.Resumption{{Lease: lease, Holder: Holder(1), Number: resumption}}
	return body
}

// S7
func TestLeaseBelongsToItsLatestResumption(t *testing.T) {
	for _, tell := range []func(lease, resumption uint64) *fsmpb.Body{renewalOf, reportOf} {
		for _, end := range []func(lease, resumption uint64) *fsmpb.Body{checkInOf, replacementOf} {
			r := SmallReplica(t, ridingPool("p"))
			id := takeVia(r, AtLyon, 1, 5)
			r.Must(tell(id, 7))
			r.Must(reportOf(id, 6))
			advance(r, time.Second)
			for _, earlier := range []uint64{0, 6} {
				refusal := r.Do(renewalOf(id, earlier)).Refusal
				if refusals.Fact(refusal, "cause").GetText() != "resumed" {
					t.Errorf("resumption %d renews: %v, want the cause resumed", earlier, refusal)
				}
				r.Do(end(id, earlier))
				r.Must(renewalOf(id, 7))
			}
			r.Must(end(id, 7))
			if r.Do(renewalOf(id, 7)).Refusal == nil {
				t.Error("the latest program can't end its lease")
			}
		}
	}
}

// S4, S7: the earlier program's check-in doesn't show that the latest one has stopped.
func TestEarlierProgramFreesNoWithdrawnLease(t *testing.T) {
	r := SmallReplica(t, ridingPool("p"))
	id := takeVia(r, AtLyon, 1, 5)
	r.Must(reportOf(id, 7))
	byPerson := checkInOf(id, 0)
	byPerson.GetCheckIn().ByPerson = true
	if r.Must(byPerson).GetLeaseEnded().GetAlready() {
		t.Error("the user can't release a resumed lease")
	}
	r.Must(checkInOf(id, 0))
	wantUsed(r, 5)
	r.Must(checkInOf(id, 7))
	wantUsed(r, 0)
}
