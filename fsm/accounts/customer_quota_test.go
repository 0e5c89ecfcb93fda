package accounts_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/refusals"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// M6
func TestShareOfStagedLists(t *testing.T) {
	r, ann := CustomersReplica(t, "a", "b", "plain"), ListedIn("primary", "ann")
	r.Must(InstanceBody("a", "second", Primary(0)))
	r.Must(StageBody(1, "one", 1, ann))
	r.Must(StageBody(4, "two", 1, ann))
	Equal(t, "refusal", refusals.Detail(r.MustFail(refusals.StagingLimitReached, StageBody(1, "three", 1, ann))),
		"This upload would result in 3 staged lists of one customer, but the limit is 2.")
	r.Must(RemoveInstanceBody(4))
	Equal(t, "lists after an instance has gone", r.State.Stagings.Len(), 1)
	for n := range contracts.MaxCustomerStagings + 1 {
		r.Must(StageBody(3, fmt.Sprint("s", n), 1, ann))
	}
	long := ManyListed("primary", strings.Repeat("u", 240), 1900)
	for part := range uint32(17) {
		r.Must(StageBody(1, "one", part+1, long))
	}
	r.MustFail(refusals.StagingLimitReached, StageBody(1, "two", 1, long))
	r.Must(StageBody(1, "one", 1, long))
	r.Must(StageBody(2, "one", 1, long))
	CheckState(t, r.State)
}

// M6: once half of the places are taken, the rest are for customers who have none.
func TestSharesOfStagedListsLeaveRoom(t *testing.T) {
	r, ann := CustomersReplica(t, "a", "b", "plain"), ListedIn("primary", "ann")
	for n := range accounts.MaxStagings / 2 {
		r.Must(StageBody(3, fmt.Sprint("s", n), 1, ann))
	}
	r.Must(StageBody(1, "one", 1, ann))
	Equal(t, "refusal", refusals.Detail(r.MustFail(refusals.StagingLimitReached, StageBody(1, "two", 1, ann))),
		"This upload would result in 2 staged lists of one customer, but the limit is 1.")
	r.Must(StageBody(2, "one", 1, ann))
}

// M6, A3: at her share, a sync may still do all that adds no account.
func TestShareOfAccounts(t *testing.T) {
	r := CustomersReplica(t, "a", "b", "plain")
	r.Must(InstanceBody("a", "reporting", Primary(0)))
	r.Must(ActivateBody(r.LicenseKey(4), true, Primary(7)))
	list := ManyListed("primary", "u", contracts.BaseCustomerAccounts+contracts.AccountsPerUser+1)
	list[1].ExternalId = "id"
	r.MustFail(refusals.CustomerLimitReached, SyncBody(1, list))
	r.Must(SyncBody(3, list))
	r.Must(SyncBody(1, list[1:]))
	list[1].Name = "married"
	r.MustFail(refusals.CustomerLimitReached, SyncBody(1, append(ListedIn("primary", "u1"), list[1])))
	r.Must(SyncBody(1, list[1:9]))
	r.Must(InstanceBody("a", "second", Primary(0)))
	r.MustFail(refusals.CustomerLimitReached, BlockedAccountBody(5, "ann", "primary"))
	r.Must(BlockedAccountBody(2, "ann", "primary"))
	r.Must(DeleteBody(1, "u5"))
	r.Must(BlockedAccountBody(5, "ann", "primary"))
}
