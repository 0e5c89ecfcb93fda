package fsm_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// Deliveries are deleted with their notices, so their number is bounded too.
func TestDeliveriesGoWithTheirNotices(t *testing.T) {
	t.Parallel()
	r := ClaroReplica(t)
	for range notices.MaxNotices + 10 {
		r.Notices().AddNotice(&notices.Notice{Kind: notices.NoticeTest, Address: "a@example.com"})
		if r.State.Counters.LastNotice%notices.PostedAtOnce == 0 {
			r.State.PostNotices(new(fsmpb.Outcome), new(fsmpb.PostNotices))
		}
	}
	if n := r.State.DeliveryTable.Len(); n != notices.MaxNotices-10 || r.State.Outbox.Keys.Len() != n {
		t.Errorf("%d deliveries, %d of them waiting", n, r.State.Outbox.Keys.Len())
	}
	CheckState(t, r.State)
}

// Reminders go out 60, 30, 7 and 1 days before an end, once each. They start again if a revision
// moves the end.
func TestEndsAreToldAhead(t *testing.T) {
	r := NewReplica(t)
	contract := NewContract("acme", 1, PrimaryUsers(5))
	contract.Expiry, contract.Products = Epoch.AddDate(0, 0, 100),
		map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 10}}
	r.Must(ContractBody(MustSign(t, contract, VendorKey)))
	for name, days := range map[string]int{"short": 50, "long": 0, "as-long": 500} {
		p := &fsmpb.Pool{Name: name, Contract: "acme", Size: 2, Products: []*fsmpb.PoolProduct{{Name: "cad"}}}
		if days > 0 {
			p.ValidUntilMs = Epoch.AddDate(0, 0, days).UnixMilli()
		}
		r.Must(PoolBody(p, true))
		r.Must(ActivatePoolBody(name, true))
	}
	day := func(n int) { r.Now = Epoch.AddDate(0, 0, n) }
	pool := func(days int) string { return fmt.Sprintf("pool_expires it@example.com acmeshort 0 %d", days) }
	end := func(days int) string { return fmt.Sprintf("contract_expires it@example.com acme 0 %d", days) }
	// At the first scan, the pool is already less than 60 days from its end. That gives one
	// reminder.
	WantNotices(t, "day 0", r.PostNotices(), pool(50))
	WantNotices(t, "day 0 again", r.PostNotices())
	day(39)
	WantNotices(t, "day 39", r.PostNotices(), pool(11))
	day(40)
	WantNotices(t, "day 40", r.PostNotices(), end(60))
	day(45)
	WantNotices(t, "day 45", r.PostNotices(), pool(5))
	contract.Revision, contract.Expiry = 2, Epoch.AddDate(0, 0, 75)
	r.Must(ContractBody(MustSign(t, contract, VendorKey)))
	WantNotices(t, "an earlier end", r.PostNotices(), end(30))
	contract.Revision, contract.Expiry = 3, Epoch.AddDate(0, 0, 200)
	r.Must(ContractBody(MustSign(t, contract, VendorKey)))
	WantNotices(t, "a later end", r.PostNotices())
	day(141)
	WantNotices(t, "day 141", r.PostNotices(), end(59))
	day(199)
	WantNotices(t, "day 199", r.PostNotices(), end(1))
	day(200)
	WantNotices(t, "the end", r.PostNotices(), "contract_ended it@example.com acme 0 0")
	WantNotices(t, "the end again", r.PostNotices())
	contract.Revision, contract.Expiry = 4, Epoch.AddDate(2, 0, 0)
	r.Must(ContractBody(MustSign(t, contract, VendorKey)))
	WantNotices(t, "a renewal", r.PostNotices())
	if n := r.State.SentNoticeCount(); n != 0 {
		t.Errorf("%d rows are left of what was told", n)
	}
}

// Usage warnings go out at 80 and 95 %, once each, however use changes within a day. A peak between
// two scans counts.
func TestUseIsWarnedOf(t *testing.T) {
	r := NewReplica(t)
	contract := NewContract("acme", 1, PrimaryUsers(30))
	contract.Products = map[string]signed.Product{
		"cad": {Model: signed.Floating, Quantity: 100}, "cam": {Model: signed.Floating, Quantity: 100},
	}
	r.Must(ContractBody(MustSign(t, contract, VendorKey)))
	r.Must(InstanceBody("acme", "site", Primary(20)))
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "p", Contract: "acme", Size: 50,
		Products: []*fsmpb.PoolProduct{{Name: "cad", Cap: 5}, {Name: "cam", Cap: 5}},
	}, true))
	r.Must(ActivatePoolBody("p", true))
	take := func(product string, n uint64) uint64 {
		o := r.Must(CheckoutBody(&fsmpb.Checkout{
			Pool: "p", Product: product, User: "a@b.c", Client: "x", Holder: Holder(1), Count: n, Ttl: 3600 * 24,
		}))
		return o.GetLease().GetLease().GetId()
	}
	give := func(lease uint64) {
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: lease, Holder: Holder(1)}}})
	}
	first := take("cad", 5)
	WantNotices(t, "half", r.PostNotices())
	// The caps allow only 10 of the pool's 50 seats to be used.
	second := take("cam", 3)
	give(second)
	WantNotices(t, "a rush of 8 of 10", r.PostNotices(), "pool_filling it@example.com acmep 80 0")
	give(take("cam", 4))
	WantNotices(t, "9 of 10", r.PostNotices())
	give(take("cam", 5))
	WantNotices(t, "10 of 10", r.PostNotices(), "pool_filling it@example.com acmep 95 0")
	give(first)
	r.Now = r.Now.Add(2 * time.Hour)
	WantNotices(t, "nothing in use", r.PostNotices())
	give(take("cad", 5))
	give(take("cam", 5))
	r.Now = r.Now.Add(23 * time.Hour)
	WantNotices(t, "a day later", r.PostNotices())
	if n := r.State.SentNoticeCount(); n != 0 {
		t.Errorf("%d warnings are not over", n)
	}
	take("cad", 5)
	take("cam", 5)
	WantNotices(t, "the next episode", r.PostNotices(), "pool_filling it@example.com acmep 95 0")

	r.Must(SyncBody(1, ManyListed("primary", "u", 15)))
	WantNotices(t, "15 of 20 accounts", r.PostNotices())
	r.Must(SyncBody(1, ManyListed("primary", "u", 16)))
	WantNotices(t, "16 of 20 accounts", r.PostNotices(), "area_filling it@example.com acmesite 80 0")
	r.Must(&fsmpb.Body{
		Kind: &fsmpb.Body_PutSettings{
			PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{WarnPercent: 60, AlarmPercent: 81}},
		},
	})
	r.Must(SyncBody(1, ManyListed("primary", "u", 17)))
	WantNotices(t, "17 of 20 accounts, with other settings", r.PostNotices(),
		"area_filling it@example.com acmesite 81 0")
	r.Must(RemoveInstanceBody(1))
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "p", Force: true}}})
	r.PostNotices()
	if n := r.State.SentNoticeCount(); n != 0 {
		t.Errorf("%d warnings are left of what is gone", n)
	}
}

// A lost node creates one notice to the operators, and no more until it has come back.
func TestLostNodesAreTold(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(&fsmpb.Body{
		Kind: &fsmpb.Body_PutSettings{
			PutSettings: &fsmpb.PutSettings{
				Settings: &fsmpb.Settings{OperatorAddress: proto.String("ops@example.com")},
			},
		},
	})
	lost := func(since int64) {
		r.Must(PostBody(&fsmpb.PostNotices{Nodes: []*fsmpb.NodeSubject{{Node: "n2", LostMs: since}}}))
	}
	lost(1)
	lost(2)
	WantNotices(t, "lost", r.State.View().NotifiedNodes(notices.NodeLost), "n2")
	lost(0)
	WantNotices(t, "back", r.State.View().NotifiedNodes(notices.NodeLost))
	lost(3)
	if list := r.State.View().Notices(0, 9); len(list) != 2 || list[1].SinceMs != 3 ||
		list[1].Address != "ops@example.com" {
		t.Errorf("%d notices", len(list))
	}
	r.Must(&fsmpb.Body{
		Kind: &fsmpb.Body_PutSettings{
			PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{OperatorAddress: proto.String("")}},
		},
	})
	if x := r.State.View().Settings(); x.OperatorAddress != "" || x.WarnPercent != 80 {
		t.Errorf("the settings are %+v, want no operator address and a warning at 80 percent", x)
	}
}

// Q2: an offer creates a notice only in a pool with MailOffers.
func TestOffersAreTold(t *testing.T) {
	for _, mails := range []bool{true, false} {
		r := NewReplica(t)
		contract := NewContract("acme", 1, nil)
		contract.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 10}}
		r.Must(ContractBody(MustSign(t, contract, VendorKey)))
		p := &fsmpb.Pool{
			Name: "p", Contract: "acme", Size: 1, QueueLimit: 5, OfferTtl: 599, MailOffers: mails,
			Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		}
		if mails {
			r.MustFail(refusals.Invalid, PoolBody(p, true))
		}
		p.OfferTtl = 600
		r.Must(PoolBody(p, true))
		r.Must(ActivatePoolBody("p", true))
		ask := func(user string) *fsmpb.Outcome {
			return r.Must(CheckoutBody(&fsmpb.Checkout{
				Pool: "p", Product: "cad", User: user, Client: "x", Holder: Holder(1), Queue: true,
			}))
		}
		lease := ask("ann@example.com").GetLease().GetLease().GetId()
		ask("bob@example.com")
		ask("cid")
		r.PostNotices()
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: lease, Holder: Holder(1)}}})
		got := slicesWith(r.PostNotices(), "seats_offered")
		if !mails {
			WantNotices(t, "offers of a pool that does not want it", got)
			continue
		}
		WantNotices(t, "offers", got, "seats_offered bob@example.com acmep 0 0")
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: 1, Holder: Holder(1)}}})
		WantNotices(t, "after the claim", slicesWith(r.PostNotices(), "seats_offered"))
	}
}

func slicesWith(list []string, prefix string) (found []string) {
	for _, x := range list {
		if strings.HasPrefix(x, prefix) {
			found = append(found, x)
		}
	}
	return found
}

// Old waiting deliveries in a restored backup are given up. An operator can resend them.
func TestOldBackupsSendNothing(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(SendTestBody("a@example.com", ""))
	r.Must(PostBody(new(fsmpb.PostNotices)))
	for hours, want := range map[int]string{1: "waiting", 25: "dead"} {
		s := r.State.View().Fork()
		if err := s.TakeOverFrom(r.State.View(), fsm.Restoration{
			Index: 99, Term: 2, NowMs: r.Now.Add(time.Duration(hours) * time.Hour).UnixMilli(), Actor: "operator",
			RequestID: "x",
		}); err != nil {
			t.Fatal(err)
		}
		if d := s.View().Deliveries(notices.DeliveryPage{}, 1)[0]; d.StateName() != want {
			t.Errorf("after %d hours it is %s", hours, d.StateName())
		}
		CheckState(t, s)
	}
}
