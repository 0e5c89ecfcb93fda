package fsm

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

func eventBody(state fsmpb.CustomerState, ms int64) *fsmpb.Body {
	return customerBody(&fsmpb.ChangeCustomer{Customer: "a", State: uint32(state), EventMs: ms})
}

// goldenEvents covers a resumption that a suspension has overtaken. The entries are part of goldenLog; never change
// them.
func goldenEvents() []goldenEntry {
	const name = "ProMyze customer"
	suspend := &fsmpb.ChangeCustomer{Customer: name, State: uint32(contracts.Suspended)}
	late := &fsmpb.ChangeCustomer{Customer: name, State: uint32(contracts.Active), EventMs: testEpoch.UnixMilli()}
	return []goldenEntry{
		{"change_group", 0, groupBody(&fsmpb.ChangeGroup{Customer: name, Group: "staff", Replace: true})},
		{"change_customer", 0, customerBody(suspend)},
		{"change_customer", 0, customerBody(late)},
	}
}

// M8
func TestSuspensionsInAnyOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := withCustomers(t, "a")
		latest := map[fsmpb.CustomerState]int64{}
		for range 8 {
			state := pick(t, "state", contracts.Suspended, contracts.Active)
			ms := r.now.UnixMilli() + rapid.Int64Range(-3, 3).Draw(t, "time")
			r.must(eventBody(state, ms))
			latest[state] = max(latest[state], ms)
			want := latest[contracts.Suspended] > latest[contracts.Active]
			equal(t, "suspended", r.customerState("a") == contracts.Suspended, want)
		}
	})
}

// M8, D5
func TestSuspensionsAndWrongClocks(t *testing.T) {
	r := withCustomers(t, "a")
	ignored := func(state fsmpb.CustomerState, ms int64) bool {
		return r.must(eventBody(state, ms)).GetCustomer().EventIgnored
	}
	ahead := r.now.Add(5 * time.Minute).UnixMilli()
	r.refused(refusals.Invalid, eventBody(contracts.Active, ahead+1))
	equal(t, "a shop that is ahead", ignored(contracts.Active, ahead), false)
	equal(t, "an operator", ignored(contracts.Suspended, 0), false)
	equal(t, "the shop's repeat", ignored(contracts.Active, ahead), true)

	r.now = testEpoch.AddDate(0, 1, 0)
	r.must(eventBody(contracts.Suspended, 0))
	r.now = testEpoch
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_SetClock{SetClock: new(fsmpb.SetClock)}})
	equal(t, "after the clock was corrected", ignored(contracts.Active, r.now.UnixMilli()), false)
}
