package fsm_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// M6
func TestShareIsOfHostedCustomers(t *testing.T) {
	r := CustomersReplica(t, "a", "b", "plain")
	r.OpenPoolOfOne("a", "a2")
	for want, scopes := range map[string][]roles.Scope{
		"a":     {{Customer: "a"}, {Customer: "a", Site: "paris"}, {Instance: 1}, {Pools: []string{"a", "a2", "gone"}}},
		"plain": {{Customer: "plain"}},
		"": {
			{},
			{Site: "paris"},
			{Instance: 3},
			{Customer: "plain", Site: "paris"},
			{Pools: []string{"plain"}},
			{Pools: []string{"a", "b"}},
			{Pools: []string{"a", "own:*"}},
		},
	} {
		for _, x := range scopes {
			Equal(t, fmt.Sprintf("%+v", x), r.State.View().CallerQuotaCustomer(x), want)
		}
	}
	Equal(t, "the only customer", CustomersReplica(t, "a").State.View().CallerQuotaCustomer(roles.Scope{Customer: "a"}),
		"")
	earlier := store.Edit(r.State.Meta)
	earlier.Rules = rules.Revision4
	r.State.SetMetaAndRules(earlier)
	Equal(t, "under earlier rules", r.State.View().CallerQuotaCustomer(roles.Scope{Customer: "a"}), "")
}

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

// M6, H1
func TestShareOfSessions(t *testing.T) {
	r := CustomersReplica(t, "a", "generous", "plain")
	for range contracts.MaxCustomerSessions {
		for _, pool := range []string{"a", "generous", "plain"} {
			r.Must(SeatOrTicket(pool, "ann"))
		}
	}
	Equal(t, "refusal", refusals.Detail(r.MustFail(refusals.CustomerLimitReached, SeatOrTicket("a", "ann"))),
		"This would bring you to 251 sessions on one seat, but the quota per customer is 250.")
	r.Must(SeatOrTicket("generous", "ann"))
	r.Must(SeatOrTicket("plain", "ann"))
	r.Revoke(1, "")
	r.Must(SeatOrTicket("a", "ann"))
}

// M6, Q1
func TestShareOfTickets(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	r.OpenPoolOfOne("a", "a2")
	for n := range contracts.MaxCustomerTickets + 2 {
		r.Must(SeatOrTicket([]string{"a", "a2"}[n%2], fmt.Sprint("u", n)))
	}
	Equal(t, "refusal", refusals.Detail(r.MustFail(refusals.QueueFull, SeatOrTicket("a", "ann"))),
		"No seat is free for product f in pool a, and your company's queues are full "+
			"(10000 requests waiting, and the quota per customer is 10000).")
	r.Must(SeatOrTicket("b", "ann"))
	Equal(t, "another customer waits", r.Must(SeatOrTicket("b", "bob")).GetTicket() != nil, true)
}

// M6, A6: her notices push out only her own, whether they have deliveries yet or not.
func TestShareOfNotices(t *testing.T) {
	r := CustomersReplica(t, "a", "b", "plain")
	notify := func(contract string, n int, post bool) {
		for range n {
			if x := r.Notices().AddNotice(&notices.Notice{
				Kind: notices.AreaLimit, Contract: contract, Address: contract + "@example.com",
			}); post {
				r.State.Counters.LastPostedNotice = x.ID
				r.Notices().PostNotice(x)
			}
		}
	}
	want := func(list, deliveries map[string]int) {
		t.Helper()
		got := [2]map[string]int{{}, {}}
		for _, x := range r.State.NoticeTable.Rows.Values() {
			got[0][x.Contract]++
		}
		for _, x := range r.State.DeliveryTable.Rows.Values() {
			got[1][strings.TrimSuffix(x.Address, "@example.com")]++
		}
		Equal(t, "notices and deliveries", got, [2]map[string]int{list, deliveries})
		CheckRestored(t, r.State)
	}
	notify("b", 1, true)
	notify("a", contracts.MaxCustomerNotices+5, true)
	notify("plain", contracts.MaxCustomerNotices+5, true)
	kept := map[string]int{"a": contracts.MaxCustomerNotices, "b": 1, "plain": contracts.MaxCustomerNotices + 5}
	want(kept, kept)
	Equal(t, "her oldest", r.State.View().Notices(1, 1)[0].ID, 7)
	notify("a", contracts.MaxCustomerNotices+5, false)
	want(kept, map[string]int{"b": 1, "plain": contracts.MaxCustomerNotices + 5})
}

// M6, R1
func TestShareOfRevokedTokens(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	r.Must(RevokeTokenBody(2))
	for range contracts.MaxCustomerRevokedTokens + 5 {
		create := TokenBody("x", roles.SiteOperator, &fsmpb.TokenScope{Customer: "a", Site: "paris"})
		r.Must(RevokeTokenBody(r.Must(create).GetToken().Id))
	}
	list := r.State.View().RevokedTokens(0, math.MaxInt)
	Equal(t, "number and first two", []uint64{
		uint64(len(list)), list[0].ID, list[1].ID,
	}, []uint64{contracts.MaxCustomerRevokedTokens + 1, 2, 8})
	CheckState(t, r.State)
}

// M6: making and deleting pools adds only so many rows, and takes none from a pool that is there.
func TestShareOfUsage(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	remove := func(pool string) {
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: pool, Force: true}}})
	}
	remove("a")
	r.OpenPoolOfOne("a", "a")
	r.Must(SeatOrTicket("a", "ann"))
	r.Must(SeatOrTicket("b", "ann"))
	for n := range seats.MaxFormerPools + 5 {
		name := fmt.Sprint("a", n)
		r.OpenPoolOfOne("a", name)
		r.Must(SeatOrTicket(name, "ann"))
		remove(name)
	}
	Equal(t, "rows", r.State.UsageTable.Len(), seats.MaxFormerPools+2)
	Equal(t, "first whole hour", r.State.View().UsageFrom("a"), 0)
	CheckState(t, r.State)
}

// M6: she loses her own oldest hours, and her pool says so.
func TestShareOfUsageHours(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	r.Must(&fsmpb.Body{
		Kind: &fsmpb.Body_PutSettings{
			PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{UsageLimit: base.MinUsageLimit}},
		},
	})
	r.OpenPoolOfOne("a", "a2")
	r.Must(SeatOrTicket("b", "ann"))
	r.Must(SeatOrTicket("a2", "ann"))
	const share = base.MinUsageLimit / contracts.CustomerUsageDivisor
	for range 2 * share {
		r.Now = r.Now.Add(time.Hour)
		r.Revoke(r.Must(SeatOrTicket("a", "ann")).GetLease().GetLease().GetId(), "")
	}
	v := r.State.View()
	rows := func(pool string) []*seats.Usage { return v.Usage(pool, "f", 0, math.MaxInt64, math.MaxInt) }
	Equal(t, "her rows", len(rows("a"))+len(rows("a2")), share)
	Equal(t, "first whole hours", []int64{
		v.UsageFrom("a"), v.UsageFrom("a2"), v.UsageFrom("b"),
	}, []int64{rows("a")[0].Hour, 0, 0})
	CheckState(t, r.State)
	CheckRestored(t, r.State)
}

// M6, K6
func TestShareOfReasons(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	r.Revoke(r.Must(SeatOrTicket("b", "ann")).GetLease().GetLease().GetId(), "theirs")
	r.OpenPoolOfOne("a", "a2")
	r.Must(SeatOrTicket("a2", "ann"))
	for range contracts.MaxCustomerEndings {
		r.Revoke(r.Must(SeatOrTicket("a", "ann")).GetLease().GetLease().GetId(), "hers")
	}
	r.Now = r.Now.Add(time.Second)
	r.Revoke(2, "late")
	r.Revoke(r.Must(SeatOrTicket("a", "ann")).GetLease().GetLease().GetId(), "hers")
	Equal(t, "reasons", []string{r.WhyEnded(1, 1), r.WhyEnded(2, 1), r.WhyEnded(4, 1), r.WhyEnded(5, 1)},
		[]string{"Lease 1 was revoked: theirs.", "Lease 2 was revoked: late.", "Lease 4 has ended.", "Lease 5 was revoked: hers."})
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

// M6: her addresses come first in the outbox, and yet another customer's mail goes out.
func TestShareOfDeliveries(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	for n := range 20 {
		r.Notices().PostNotice(r.Notices().AddNotice(&notices.Notice{
			Kind: notices.AreaLimit, Contract: "a", Address: fmt.Sprintf("a%02d@example.com", n),
		}))
	}
	r.Notices().PostNotice(r.Notices().AddNotice(&notices.Notice{
		Kind: notices.AreaLimit, Contract: "b", Address: "b@example.com",
	}))
	v := r.State.View()
	list := v.DueLetters(r.Now.UnixMilli(), 16)
	Equal(t, "number and last", []any{len(list), list[len(list)-1].Address}, []any{5, "b@example.com"})
	Equal(t, "while these are under way", len(v.DueLetters(r.Now.UnixMilli(), 16, list...)), 0)
}

// M6
func TestShareOfNoticesHasHerTokens(t *testing.T) {
	r := CustomersReplica(t, "a", "b")
	body := TokenBody("short", roles.SiteOperator, &fsmpb.TokenScope{Customer: "a"})
	body.GetCreateToken().ExpiryMs = r.Now.Add(30 * time.Hour).UnixMilli()
	id := r.Must(body).GetToken().Id
	r.Now = r.Now.Add(20 * time.Hour)
	r.Must(PostBody(&fsmpb.PostNotices{Tokens: []uint64{id}}))
	Equal(t, "first", r.State.View().Notices(0, 1)[0].Kind, notices.TokenExpires)
	for range contracts.MaxCustomerNotices {
		r.Notices().AddNotice(&notices.Notice{Kind: notices.AreaLimit, Contract: "a"})
	}
	Equal(t, "notices", r.State.NoticeTable.Len(), contracts.MaxCustomerNotices)
}
