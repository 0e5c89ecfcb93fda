package fsm

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

func askFor(pool, user string) *fsmpb.Body {
	body := seatOrTicket(pool, user)
	body.GetCheckout().Queue = false
	return body
}

// withFullPools has the pools a, b and plain, whose only seats are leases 1 to 3.
func withFullPools(t *testing.T) *replica {
	r := withCustomers(t, "a", "b", "plain")
	r.follow(rules.Newest)
	for _, pool := range []string{"a", "b", "plain"} {
		r.must(askFor(pool, "owner"))
	}
	return r
}

func (r *replica) deny(pool string, users ...string) {
	r.t.Helper()
	for _, user := range users {
		r.refused(refusals.PoolFull, askFor(pool, user))
	}
}

func (r *replica) denials() (list []string) {
	for _, d := range r.s.RecentDenials(r.now.UnixMilli()) {
		list = append(list, fmt.Sprint(d.Pool, " ", d.User, " ", d.Times, " ", d.ServedMs != 0))
	}
	return list
}

// shortagesAfter lets time pass, and returns the pool and the number of people of each new notification.
func (r *replica) shortagesAfter(d time.Duration) (list []string) {
	r.now = r.now.Add(d)
	last := r.s.Counters.LastNotice
	r.post()
	for _, n := range r.s.Notices(last, 100) {
		if n.Kind == notices.SeatsDenied {
			list = append(list, fmt.Sprint(n.Pool, " ", n.People))
		}
	}
	return list
}

// K17
func TestBusyPoolSendsFewNotifications(t *testing.T) {
	r := withFullPools(t)
	lease := uint64(1)
	pauses := []time.Duration{30 * time.Second, time.Minute, 15 * time.Minute, 4 * time.Hour, 4 * time.Hour}
	for _, pause := range pauses {
		r.do(checkInBody(lease, holder(1)))
		r.must(expireBody())
		lease = r.must(askFor("a", "owner")).GetLease().GetLease().GetId()
		for range 15 {
			r.deny("a", "ann", "bob", "Ann")
			told(t, "in the pause", r.shortagesAfter(pause/16))
		}
		told(t, "at the end of the pause", r.shortagesAfter(pause/16-time.Millisecond))
		told(t, "after the pause", r.shortagesAfter(time.Millisecond), "a 2")
	}
}

// K17
func TestEpisodeEndsAfterAQuietHour(t *testing.T) {
	r := withFullPools(t)
	r.deny("a", "ann")
	backup := snapshotBytes(t, r.s.View())
	told(t, "first", r.shortagesAfter(30*time.Second), "a 1")
	r.restoreOwn(backup)
	r.deny("a", "bob")
	told(t, "after a restore", r.shortagesAfter(time.Hour-time.Millisecond))
	r.deny("a", "cid")
	told(t, "same episode", r.shortagesAfter(time.Hour))
	r.deny("a", "ann", "cid")
	told(t, "next episode", r.shortagesAfter(30*time.Second), "a 2")
}

// K17
func TestVendorLearnsOfShortagesOfHostedCustomers(t *testing.T) {
	r := withFullPools(t)
	settings := &fsmpb.Settings{OperatorAddress: new("sales@example.com")}
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: settings}}})
	r.must(webhookBody("crm", "https://a.example.com/x", notices.SeatsDenied))
	for _, pool := range []string{"a", "plain"} {
		r.must(responsibleBody(pool, pool+"@example.com"))
		r.deny(pool, "ann")
	}
	r.shortagesAfter(time.Minute)
	var got []string
	for _, d := range r.s.Deliveries(notices.DeliveryPage{}, 10) {
		got = append(got, d.Address+d.Webhook)
	}
	told(t, "receivers", got, "a@example.com", "sales@example.com", "crm", "plain@example.com", "crm")
}

// K16, R3, R4
func TestListOfDenials(t *testing.T) {
	r := withFullPools(t)
	r.deny("a", "ann", "ANN")
	r.deny("b", "ann", "zacharias")
	r.poolOfOne("a", "a2")
	r.must(askFor("a2", "ann"))
	told(t, "list", r.denials(), "b zacharias 1 false", "b ann 1 false", "a ann 2 true")
	equal(t, "entries of a", len(r.s.View().Of("a").RecentDenials(r.now.UnixMilli())), 1)
	r.must(forgetBody("zacharias"))
	r.finishErasure()
	equal(t, "the name is stored", bytes.Contains(snapshotBytes(t, r.s.View()), []byte("zacharias")), false)
	r.now = r.now.Add(24*time.Hour - time.Millisecond)
	told(t, "within a day", r.denials(), "b ann 1 false", "a ann 2 true")
	r.now = r.now.Add(time.Millisecond)
	told(t, "after a day", r.denials())
	r.now = r.now.Add(time.Millisecond)
	r.must(retentionBody(1))
	r.must(expireBody())
	equal(t, "entries after the retention period", r.s.DenialTable.Len(), 0)
	checkRestored(t, r.s)
}

// K16, M6
func TestListOfDenialsIsBounded(t *testing.T) {
	r := withFullPools(t)
	flood := func(pool string, people int) {
		for i := range people {
			r.seats().Checkout(new(fsmpb.Outcome), askFor(pool, fmt.Sprint("u", i)).GetCheckout())
		}
	}
	r.deny("b", "ann")
	flood("a", 1001)
	equal(t, "entries of a and b", r.s.DenialTable.Len(), 1000+1)
	flood("plain", 9000)
	equal(t, "all entries", r.s.DenialTable.Len(), 10_000)
	told(t, "notifications", r.shortagesAfter(time.Minute), "a 1001", "b 1", "plain 9000")
}

// D1: older nodes must reach the same state, until somebody subscribes to denials.
func TestEarlierRulesListNoDenials(t *testing.T) {
	r := withCustomers(t, "a")
	r.follow(rules.OfActivation)
	r.must(askFor("a", "owner"))
	r.deny("a", "ann")
	equal(t, "rows", r.s.DenialTable.Len()+r.s.ShortageTable.Len(), 0)
	r.must(webhookBody("chat", "https://a.example.com/x", notices.SeatsDenied))
	equal(t, "rules", r.s.Meta.Rules, rules.OfEntitlements)
}
