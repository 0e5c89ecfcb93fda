package fsm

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
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// withCustomers gives each customer a contract, an instance and a pool of its name. All but "plain" are hosted.
func withCustomers(t tb, customers ...string) *replica {
	r := newReplica(t)
	for _, name := range customers {
		c := testContract(name, 1, map[string]uint64{"primary": 1})
		c.Customer, c.Products = name, map[string]signed.Product{"f": {Model: signed.Floating, Quantity: 5}}
		c.Terms = map[string]signed.Terms{"f": {Seat: signed.SeatPerson}}
		if name == "generous" {
			c.Terms["f"] = signed.Terms{Seat: signed.SeatPerson, Sessions: 1000}
		}
		r.must(contractBody(mustSign(t, c, vendorKey)))
		r.must(createBody(name, "main", primary(1)))
		r.poolOfOne(name, name)
		if name != "plain" {
			r.must(tokenBody("admin", roles.SiteOperator, &fsmpb.TokenScope{Customer: name}))
		}
	}
	// These tests have long logs, so check the counts only now and then, and at their end.
	r.log = make([][]byte, checkedSteps)
	return r
}

func (r *replica) poolOfOne(contract, name string) {
	p := seatPoolOf(name, 1, &fsmpb.PoolProduct{Name: "f"})
	p.Contract, p.QueueLimit = contract, seats.MaxQueue
	r.must(poolBody(p, true))
	r.must(activatePoolBody(name, true))
}

func seatOrTicket(pool, user string) *fsmpb.Body {
	return checkoutBody(&fsmpb.Checkout{Pool: pool, Product: "f", User: user, Client: "h", Count: 1, Queue: true, Holder: holder(1)})
}

// M6
func TestShareIsOfHostedCustomers(t *testing.T) {
	r := withCustomers(t, "a", "b", "plain")
	r.poolOfOne("a", "a2")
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
			equal(t, fmt.Sprintf("%+v", x), r.s.View().CallerQuotaCustomer(x), want)
		}
	}
	equal(t, "the only customer", withCustomers(t, "a").s.View().CallerQuotaCustomer(roles.Scope{Customer: "a"}), "")
	earlier := store.Edit(r.s.Meta)
	earlier.Rules = rules.OfYears
	r.s.SetMetaAndRules(earlier)
	equal(t, "under earlier rules", r.s.View().CallerQuotaCustomer(roles.Scope{Customer: "a"}), "")
}

// M6
func TestShareOfStagedLists(t *testing.T) {
	r, ann := withCustomers(t, "a", "b", "plain"), listedIn("primary", "ann")
	r.must(createBody("a", "second", primary(0)))
	r.must(stageBody(1, "one", 1, ann))
	r.must(stageBody(4, "two", 1, ann))
	equal(t, "refusal", refusals.Detail(r.refused(refusals.StagingLimitReached, stageBody(1, "three", 1, ann))),
		"This upload would result in 3 staged lists of one customer, but the limit is 2.")
	r.must(removeBody(4))
	equal(t, "lists after an instance has gone", r.s.Stagings.Len(), 1)
	for n := range contracts.CustomerStagings + 1 {
		r.must(stageBody(3, fmt.Sprint("s", n), 1, ann))
	}
	long := manyListed("primary", strings.Repeat("u", 240), 1900)
	for part := range uint32(17) {
		r.must(stageBody(1, "one", part+1, long))
	}
	r.refused(refusals.StagingLimitReached, stageBody(1, "two", 1, long))
	r.must(stageBody(1, "one", 1, long))
	r.must(stageBody(2, "one", 1, long))
	checkState(t, r.s)
}

// M6, A3: at her share, a sync may still do all that adds no account.
func TestShareOfAccounts(t *testing.T) {
	r := withCustomers(t, "a", "b", "plain")
	r.must(createBody("a", "reporting", primary(0)))
	r.must(activateBody(r.key(4), true, primary(7)))
	list := manyListed("primary", "u", contracts.CustomerAccounts+contracts.AccountsPerUser+1)
	list[1].ExternalId = "id"
	r.refused(refusals.CustomerLimitReached, syncBody(1, list))
	r.must(syncBody(3, list))
	r.must(syncBody(1, list[1:]))
	list[1].Name = "married"
	r.refused(refusals.CustomerLimitReached, syncBody(1, append(listedIn("primary", "u1"), list[1])))
	r.must(syncBody(1, list[1:9]))
	r.must(createBody("a", "second", primary(0)))
	r.refused(refusals.CustomerLimitReached, blockedAccountBody(5, "ann", "primary"))
	r.must(blockedAccountBody(2, "ann", "primary"))
	r.must(deleteBody(1, "u5"))
	r.must(blockedAccountBody(5, "ann", "primary"))
}

// M6, H1
func TestShareOfSessions(t *testing.T) {
	r := withCustomers(t, "a", "generous", "plain")
	for range contracts.CustomerSessions {
		for _, pool := range []string{"a", "generous", "plain"} {
			r.must(seatOrTicket(pool, "ann"))
		}
	}
	equal(t, "refusal", refusals.Detail(r.refused(refusals.CustomerLimitReached, seatOrTicket("a", "ann"))),
		"This would bring you to 251 sessions on one seat, but the quota per customer is 250.")
	r.must(seatOrTicket("generous", "ann"))
	r.must(seatOrTicket("plain", "ann"))
	r.revokeWith(1, "")
	r.must(seatOrTicket("a", "ann"))
}

// M6, Q1
func TestShareOfTickets(t *testing.T) {
	r := withCustomers(t, "a", "b")
	r.poolOfOne("a", "a2")
	for n := range contracts.CustomerTickets + 2 {
		r.must(seatOrTicket([]string{"a", "a2"}[n%2], fmt.Sprint("u", n)))
	}
	equal(t, "refusal", refusals.Detail(r.refused(refusals.QueueFull, seatOrTicket("a", "ann"))),
		"No seat is free for product f in pool a, and your company's queues are full "+
			"(10000 requests waiting, and the quota per customer is 10000).")
	r.must(seatOrTicket("b", "ann"))
	equal(t, "another customer waits", r.must(seatOrTicket("b", "bob")).GetTicket() != nil, true)
}

// M6, A6: her notices push out only her own, whether they have deliveries yet or not.
func TestShareOfNotices(t *testing.T) {
	r := withCustomers(t, "a", "b", "plain")
	notify := func(contract string, n int, post bool) {
		for range n {
			if x := r.notices().AddNotice(&notices.Notice{
				Kind: notices.AreaLimit, Contract: contract, Address: contract + "@example.com",
			}); post {
				r.s.Counters.LastPosted = x.ID
				r.notices().PostNotice(x)
			}
		}
	}
	want := func(list, deliveries map[string]int) {
		t.Helper()
		got := [2]map[string]int{{}, {}}
		for _, x := range r.s.NoticeTable.Rows.Values() {
			got[0][x.Contract]++
		}
		for _, x := range r.s.DeliveryTable.Rows.Values() {
			got[1][strings.TrimSuffix(x.Address, "@example.com")]++
		}
		equal(t, "notices and deliveries", got, [2]map[string]int{list, deliveries})
		checkRestored(t, r.s)
	}
	notify("b", 1, true)
	notify("a", contracts.CustomerNotices+5, true)
	notify("plain", contracts.CustomerNotices+5, true)
	kept := map[string]int{"a": contracts.CustomerNotices, "b": 1, "plain": contracts.CustomerNotices + 5}
	want(kept, kept)
	equal(t, "her oldest", r.s.View().Notices(1, 1)[0].ID, 7)
	notify("a", contracts.CustomerNotices+5, false)
	want(kept, map[string]int{"b": 1, "plain": contracts.CustomerNotices + 5})
}

// M6, R1
func TestShareOfRevokedTokens(t *testing.T) {
	r := withCustomers(t, "a", "b")
	r.must(revokeTokenBody(2))
	for range contracts.CustomerRevoked + 5 {
		r.must(revokeTokenBody(r.must(tokenBody("x", roles.SiteOperator, &fsmpb.TokenScope{Customer: "a", Site: "paris"})).GetToken().Id))
	}
	list := r.s.View().RevokedTokens(0, math.MaxInt)
	equal(t, "number and first two", []uint64{uint64(len(list)), list[0].ID, list[1].ID}, []uint64{contracts.CustomerRevoked + 1, 2, 8})
	checkState(t, r.s)
}

// M6: making and deleting pools adds only so many rows, and takes none from a pool that is there.
func TestShareOfUsage(t *testing.T) {
	r := withCustomers(t, "a", "b")
	remove := func(pool string) {
		r.must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: pool, Force: true}}})
	}
	remove("a")
	r.poolOfOne("a", "a")
	r.must(seatOrTicket("a", "ann"))
	r.must(seatOrTicket("b", "ann"))
	for n := range seats.MaxFormerPools + 5 {
		name := fmt.Sprint("a", n)
		r.poolOfOne("a", name)
		r.must(seatOrTicket(name, "ann"))
		remove(name)
	}
	equal(t, "rows", r.s.UsageTable.Len(), seats.MaxFormerPools+2)
	equal(t, "first whole hour", r.s.View().UsageFrom("a"), 0)
	checkState(t, r.s)
}

// M6: she loses her own oldest hours, and her pool says so.
func TestShareOfUsageHours(t *testing.T) {
	r := withCustomers(t, "a", "b")
	r.must(&fsmpb.Body{
		Kind: &fsmpb.Body_PutSettings{
			PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{UsageLimit: base.MinUsageLimit}},
		},
	})
	r.poolOfOne("a", "a2")
	r.must(seatOrTicket("b", "ann"))
	r.must(seatOrTicket("a2", "ann"))
	const share = base.MinUsageLimit / contracts.CustomersInUsage
	for range 2 * share {
		r.now = r.now.Add(time.Hour)
		r.revokeWith(r.must(seatOrTicket("a", "ann")).GetLease().GetLease().GetId(), "")
	}
	v := r.s.View()
	rows := func(pool string) []*seats.Usage { return v.Usage(pool, "f", 0, math.MaxInt64, math.MaxInt) }
	equal(t, "her rows", len(rows("a"))+len(rows("a2")), share)
	equal(t, "first whole hours", []int64{v.UsageFrom("a"), v.UsageFrom("a2"), v.UsageFrom("b")}, []int64{rows("a")[0].Hour, 0, 0})
	checkState(t, r.s)
	checkRestored(t, r.s)
}

// M6, K6
func TestShareOfReasons(t *testing.T) {
	r := withCustomers(t, "a", "b")
	r.revokeWith(r.must(seatOrTicket("b", "ann")).GetLease().GetLease().GetId(), "theirs")
	r.poolOfOne("a", "a2")
	r.must(seatOrTicket("a2", "ann"))
	for range contracts.CustomerEndings {
		r.revokeWith(r.must(seatOrTicket("a", "ann")).GetLease().GetLease().GetId(), "hers")
	}
	r.now = r.now.Add(time.Second)
	r.revokeWith(2, "late")
	r.revokeWith(r.must(seatOrTicket("a", "ann")).GetLease().GetLease().GetId(), "hers")
	equal(t, "reasons", []string{r.whyEnded(1, 1), r.whyEnded(2, 1), r.whyEnded(4, 1), r.whyEnded(5, 1)},
		[]string{"Lease 1 was revoked: theirs.", "Lease 2 was revoked: late.", "Lease 4 has ended.", "Lease 5 was revoked: hers."})
	checkState(t, r.s)
}

// M6: once half of the places are taken, the rest are for customers who have none.
func TestSharesOfStagedListsLeaveRoom(t *testing.T) {
	r, ann := withCustomers(t, "a", "b", "plain"), listedIn("primary", "ann")
	for n := range accounts.MaxStagings / 2 {
		r.must(stageBody(3, fmt.Sprint("s", n), 1, ann))
	}
	r.must(stageBody(1, "one", 1, ann))
	equal(t, "refusal", refusals.Detail(r.refused(refusals.StagingLimitReached, stageBody(1, "two", 1, ann))),
		"This upload would result in 2 staged lists of one customer, but the limit is 1.")
	r.must(stageBody(2, "one", 1, ann))
}

// M6: her addresses come first in the outbox, and yet another customer's mail goes out.
func TestShareOfDeliveries(t *testing.T) {
	r := withCustomers(t, "a", "b")
	for n := range 20 {
		r.notices().PostNotice(r.notices().AddNotice(&notices.Notice{
			Kind: notices.AreaLimit, Contract: "a", Address: fmt.Sprintf("a%02d@example.com", n),
		}))
	}
	r.notices().PostNotice(r.notices().AddNotice(&notices.Notice{Kind: notices.AreaLimit, Contract: "b", Address: "b@example.com"}))
	v := r.s.View()
	list := v.DueLetters(r.now.UnixMilli(), 16)
	equal(t, "number and last", []any{len(list), list[len(list)-1].Address}, []any{5, "b@example.com"})
	equal(t, "while these are under way", len(v.DueLetters(r.now.UnixMilli(), 16, list...)), 0)
}

// M6
func TestShareOfNoticesHasHerTokens(t *testing.T) {
	r := withCustomers(t, "a", "b")
	body := tokenBody("short", roles.SiteOperator, &fsmpb.TokenScope{Customer: "a"})
	body.GetCreateToken().ExpiryMs = r.now.Add(30 * time.Hour).UnixMilli()
	id := r.must(body).GetToken().Id
	r.now = r.now.Add(20 * time.Hour)
	r.must(postBody(&fsmpb.PostNotices{Tokens: []uint64{id}}))
	equal(t, "first", r.s.View().Notices(0, 1)[0].Kind, notices.TokenExpires)
	for range contracts.CustomerNotices {
		r.notices().AddNotice(&notices.Notice{Kind: notices.AreaLimit, Contract: "a"})
	}
	equal(t, "notices", r.s.NoticeTable.Len(), contracts.CustomerNotices)
}
