package contracts_test

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func eventBody(state fsmpb.CustomerState, ms int64) *fsmpb.Body {
	return CustomerBody(&fsmpb.ChangeCustomer{Customer: "a", State: uint32(state), EventMs: ms})
}

// M8
func TestSuspensionsInAnyOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := CustomersReplica(t, "a")
		latest := map[fsmpb.CustomerState]int64{}
		for range 8 {
			state := Pick(t, "state", contracts.Suspended, contracts.Active)
			ms := r.Now.UnixMilli() + rapid.Int64Range(-3, 3).Draw(t, "time")
			r.Must(eventBody(state, ms))
			latest[state] = max(latest[state], ms)
			want := latest[contracts.Suspended] > latest[contracts.Active]
			Equal(t, "suspended", customerState(r, "a") == contracts.Suspended, want)
		}
	})
}

// M8, D5
func TestSuspensionsAndWrongClocks(t *testing.T) {
	r := CustomersReplica(t, "a")
	ignored := func(state fsmpb.CustomerState, ms int64) bool {
		return r.Must(eventBody(state, ms)).GetCustomer().EventIgnored
	}
	ahead := r.Now.Add(5 * time.Minute).UnixMilli()
	r.MustFail(refusals.Invalid, eventBody(contracts.Active, ahead+1))
	Equal(t, "a shop that is ahead", ignored(contracts.Active, ahead), false)
	Equal(t, "an operator", ignored(contracts.Suspended, 0), false)
	Equal(t, "the shop's repeat", ignored(contracts.Active, ahead), true)

	r.Now = Epoch.AddDate(0, 1, 0)
	r.Must(eventBody(contracts.Suspended, 0))
	r.Now = Epoch
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_SetClock{SetClock: new(fsmpb.SetClock)}})
	Equal(t, "after the clock was corrected", ignored(contracts.Active, r.Now.UnixMilli()), false)
}
