package seats_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func askFor(pool, user string) *fsmpb.Body {
	body := SeatOrTicket(pool, user)
	body.GetCheckout().Queue = false
	return body
}

// withFullPools has the pools a, b and plain, whose only seats are leases 1 to 3.
func withFullPools(t *testing.T) *Replica {
	r := CustomersReplica(t, "a", "b", "plain")
	r.SetRules(rules.Newest)
	for _, pool := range []string{"a", "b", "plain"} {
		r.Must(askFor(pool, "owner"))
	}
	return r
}

func deny(r *Replica, pool string, users ...string) {
	r.T.Helper()
	for _, user := range users {
		r.MustFail(refusals.PoolFull, askFor(pool, user))
	}
}

func listDenials(r *Replica) (list []string) {
	for _, d := range r.State.RecentDenials(r.Now.UnixMilli()) {
		list = append(list, fmt.Sprint(d.Pool, " ", d.User, " ", d.Times, " ", d.ServedMs != 0))
	}
	return list
}

// shortagesAfter lets time pass, and returns the pool and the number of people of each new notification.
func shortagesAfter(r *Replica, d time.Duration) (list []string) {
	r.Now = r.Now.Add(d)
	last := r.State.Counters.LastNotice
	r.PostNotices()
	for _, n := range r.State.Notices(last, 100) {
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
		r.Do(CheckInBody(lease, Holder(1)))
		r.Must(ExpireBody())
		lease = r.Must(askFor("a", "owner")).GetLease().GetLease().GetId()
		for range 15 {
			deny(r, "a", "ann", "bob", "Ann")
			WantNotices(t, "in the pause", shortagesAfter(r, pause/16))
		}
		WantNotices(t, "at the end of the pause", shortagesAfter(r, pause/16-time.Millisecond))
		WantNotices(t, "after the pause", shortagesAfter(r, time.Millisecond), "a 2")
	}
}

// K17
func TestEpisodeEndsAfterAQuietHour(t *testing.T) {
	r := withFullPools(t)
	deny(r, "a", "ann")
	backup := SnapshotBytes(t, r.State.View())
	WantNotices(t, "first", shortagesAfter(r, 30*time.Second), "a 1")
	r.RestoreBackup(backup)
	deny(r, "a", "bob")
	WantNotices(t, "after a restore", shortagesAfter(r, time.Hour-time.Millisecond))
	deny(r, "a", "cid")
	WantNotices(t, "same episode", shortagesAfter(r, time.Hour))
	deny(r, "a", "ann", "cid")
	WantNotices(t, "next episode", shortagesAfter(r, 30*time.Second), "a 2")
}

// K17
func TestVendorLearnsOfShortagesOfHostedCustomers(t *testing.T) {
	r := withFullPools(t)
	settings := &fsmpb.Settings{OperatorAddress: new("sales@example.com")}
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: settings}}})
	r.Must(WebhookBody("crm", "https://a.example.com/x", notices.SeatsDenied))
	for _, pool := range []string{"a", "plain"} {
		r.Must(ContactBody(pool, pool+"@example.com"))
		deny(r, pool, "ann")
	}
	shortagesAfter(r, time.Minute)
	var got []string
	for _, d := range r.State.Deliveries(notices.DeliveryPage{}, 10) {
		got = append(got, d.Address+d.Webhook)
	}
	WantNotices(t, "receivers", got, "a@example.com", "sales@example.com", "crm", "plain@example.com", "crm")
}

// K16, R3, R4
func TestListOfDenials(t *testing.T) {
	r := withFullPools(t)
	deny(r, "a", "ann", "ANN")
	deny(r, "b", "ann", "zacharias")
	r.OpenPoolOfOne("a", "a2")
	r.Must(askFor("a2", "ann"))
	WantNotices(t, "list", listDenials(r), "b zacharias 1 false", "b ann 1 false", "a ann 2 true")
	Equal(t, "entries of a", len(r.State.View().ForCustomer("a").RecentDenials(r.Now.UnixMilli())), 1)
	r.Must(ForgetBody("zacharias"))
	r.FinishErasure()
	Equal(t, "the name is stored", bytes.Contains(SnapshotBytes(t, r.State.View()), []byte("zacharias")), false)
	r.Now = r.Now.Add(24*time.Hour - time.Millisecond)
	WantNotices(t, "within a day", listDenials(r), "b ann 1 false", "a ann 2 true")
	r.Now = r.Now.Add(time.Millisecond)
	WantNotices(t, "after a day", listDenials(r))
	r.Now = r.Now.Add(time.Millisecond)
	r.Must(RetentionBody(1))
	r.Must(ExpireBody())
	Equal(t, "entries after the retention period", r.State.DenialTable.Len(), 0)
	CheckRestored(t, r.State)
}

// K16, K17
func TestSharedLoginIsDeniedOnEachHost(t *testing.T) {
	r := CustomersReplica(t, "a")
	r.SetRules(rules.Revision7)
	r.Must(askFor("a", "owner"))
	askFrom := func(pool, host string) *fsmpb.Body {
		body := askFor(pool, "student")
		body.GetCheckout().Client = host
		return body
	}
	denyClass := func() {
		for _, host := range []string{"pc-1", "PC-1.example", "pc-2", "pc-3"} {
			r.MustFail(refusals.PoolFull, askFrom("a", host))
		}
	}
	denyClass()
	WantNotices(t, "earlier rules", listDenials(r), "a student 4 false")
	WantNotices(t, "earlier notification", shortagesAfter(r, time.Hour), "a 1")
	r.SetRules(rules.Newest)
	denyClass()
	WantNotices(t, "notification", shortagesAfter(r, time.Minute), "a 3")
	r.OpenPoolOfOne("a", "a2")
	r.Must(askFrom("a2", "pc-2.example"))
	WantNotices(t, "list", listDenials(r),
		"a student 1 false", "a student 1 true", "a student 2 false", "a student 4 true")
	CheckRestored(t, r.State)
}

// K16, M6
func TestListOfDenialsIsBounded(t *testing.T) {
	r := withFullPools(t)
	flood := func(pool string, people int) {
		for i := range people {
			r.Seats().Checkout(new(fsmpb.Outcome), askFor(pool, fmt.Sprint("u", i)).GetCheckout())
		}
	}
	deny(r, "b", "ann")
	flood("a", 1001)
	Equal(t, "entries of a and b", r.State.DenialTable.Len(), 1000+1)
	flood("plain", 9000)
	Equal(t, "all entries", r.State.DenialTable.Len(), 10_000)
	WantNotices(t, "notifications", shortagesAfter(r, time.Minute), "a 1001", "b 1", "plain 9000")
}

// D1: older nodes must reach the same state, until somebody subscribes to denials.
func TestEarlierRulesListNoDenials(t *testing.T) {
	r := CustomersReplica(t, "a")
	r.SetRules(rules.Revision6)
	r.Must(askFor("a", "owner"))
	deny(r, "a", "ann")
	Equal(t, "rows", r.State.DenialTable.Len()+r.State.ShortageTable.Len(), 0)
	r.Must(WebhookBody("chat", "https://a.example.com/x", notices.SeatsDenied))
	Equal(t, "rules", r.State.Meta.Rules, rules.Revision7)
}

// H3: a denial says how many seats only linger for other people.
func TestDenialCountsLingeringSeats(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 4, Linger: 600})
	for user, count := range []uint64{1, 2} {
		r.Must(CheckInBody(r.Take("p", byte(user), count).GetLease().Lease.Id, Holder(byte(user))))
	}
	for user, want := range map[string]int{"a": 2, "b": 1, "c": 3} {
		request := askFor("p", user)
		request.GetCheckout().Count = 4
		ExpectRefusal(t, user, r.Do(request).Refusal, refusals.PoolFull, "lingering", want)
	}
}
