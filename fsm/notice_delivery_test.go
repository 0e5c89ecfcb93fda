package fsm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

func webhookBody(name, url string, kinds ...notices.NoticeKind) *fsmpb.Body {
	cmd := &fsmpb.PutWebhook{Name: name, Url: url}
	for _, kind := range kinds {
		cmd.Kinds = append(cmd.Kinds, string(kind))
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_PutWebhook{PutWebhook: cmd}}
}

func testNoticeBody(address, webhook string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_TestNotice{TestNotice: &fsmpb.TestNotice{Address: address, Webhook: webhook}}}
}

func postBody(cmd *fsmpb.PostNotices) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: cmd}}
}

func resendBody(delivery uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ResendDelivery{ResendDelivery: &fsmpb.ResendDelivery{Delivery: delivery}}}
}

// post scans for notices as a leader does, applies the command, and returns the new notices. A
// second scan must find nothing. Otherwise a real leader would propose the same command for ever
// (rule D4).
func (r *replica) post() (news []string) {
	r.t.Helper()
	last := r.s.Counters.LastNotice
	look := func() *fsmpb.PostNotices { return new(NoticeScan).Next(r.s.View(), r.now.UnixMilli()) }
	if found := look(); found != nil || r.s.View().HasUnpostedNotices() {
		if found == nil {
			found = new(fsmpb.PostNotices)
		}
		r.must(postBody(found))
	}
	if again := look(); again != nil {
		r.t.Fatalf("there is more to be told of %v", again)
	}
	checkRestored(r.t, r.s)
	for _, n := range r.s.View().Notices(last, 1000) {
		news = append(news, fmt.Sprint(n.Kind, " ", n.Address, " ", n.Contract, n.Pool, n.Instance, n.Node, " ", n.Percent, " ", n.Days))
	}
	return news
}

// due returns the letters that are due, each as "ID RECEIVER".
func (r *replica) due() (list []string) {
	for _, l := range r.s.View().DueLetters(r.now.UnixMilli(), 100) {
		list = append(list, fmt.Sprint(l.ID, " ", strings.TrimPrefix(l.Receiver(), "test of ")))
	}
	return list
}

func told(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	equal(t, what, fmt.Sprintf("%q", got), fmt.Sprintf("%q", want))
}

// A6: each receiver gets its notices in order, and a failing receiver does not delay the others.
func TestDeliveriesAreInOrderForEachReceiver(t *testing.T) {
	r := claro(t)
	r.must(webhookBody("all", "https://a.example.com/x"))
	r.must(webhookBody("lost", "https://b.example.com/", notices.NodeLost))
	told(t, "due of nothing", r.due())
	r.must(testNoticeBody("a@example.com", ""))
	r.must(testNoticeBody("b@example.com", ""))
	r.must(testNoticeBody("a@example.com", ""))
	r.notices().AddNotice(&notices.Notice{Kind: notices.NodeLost, Webhook: "all"})
	r.must(postBody(&fsmpb.PostNotices{Nodes: []*fsmpb.NodeSubject{{Node: "n2", LostMs: 1}}}))
	// A test notice goes only to its own receiver. The lost node goes to both webhooks, but not by
	// e-mail, because no operator address is set.
	told(t, "due", r.due(), "1 mail a@example.com", "2 mail b@example.com", "4 webhook all", "6 webhook lost")
	r.must(notices.Attempt{Delivered: true}.Command(2))
	r.must(notices.Attempt{Reason: "busy"}.Command(1))
	told(t, "due in a pause", r.due(), "4 webhook all", "6 webhook lost")
	r.now = r.now.Add(time.Second)
	told(t, "due after the pause", r.due(), "1 mail a@example.com", "4 webhook all", "6 webhook lost")
	r.must(notices.Attempt{Delivered: true}.Command(1))
	r.must(notices.Attempt{Delivered: true}.Command(4))
	told(t, "due next", r.due(), "3 mail a@example.com", "5 webhook all", "6 webhook lost")
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_DeleteWebhook{DeleteWebhook: &fsmpb.DeleteWebhook{Name: "lost"}}})
	if l := r.s.View().DueLetters(r.now.UnixMilli(), 100)[2]; l.To != nil || l.Webhook != "lost" || l.Notice.Node != "n2" {
		t.Errorf("a letter to a webhook that is gone: %+v", l)
	}
	// A late or unknown result from an earlier leader changes nothing.
	before := licensing(r.s)
	r.must(notices.Attempt{Reason: "late"}.Command(1))
	r.must(notices.Attempt{Delivered: true}.Command(99))
	if licensing(r.s) != before {
		t.Error("an attempt at what does not wait changed something")
	}
	checkRestored(t, r.s)
}

// A6
func TestTestsAndRealNotificationsDoNotWaitForEachOther(t *testing.T) {
	r := claro(t)
	r.must(webhookBody("ops", "https://a.example.com/x"))
	r.must(testNoticeBody("", "ops"))
	r.must(postBody(&fsmpb.PostNotices{Nodes: []*fsmpb.NodeSubject{{Node: "n2", LostMs: 1}}}))
	r.restart()
	told(t, "due", r.due(), "1 webhook ops", "2 webhook ops")
	r.must(notices.Attempt{Reason: "403", Hopeless: true}.Command(1))
	r.must(notices.Attempt{Reason: "403"}.Command(2))
	r.must(testNoticeBody("", "ops"))
	r.post()
	told(t, "due while the real one pauses", r.due(), "3 webhook ops")
	equal(t, "dead deliveries", r.s.DeadDeliveries, 0)
}

// A receiver gets the pause that it asks for, up to the end of the delivery time.
func TestDeliveriesWaitAsLongAsReceiversAsk(t *testing.T) {
	r := claro(t)
	r.must(testNoticeBody("a@example.com", ""))
	r.must(postBody(new(fsmpb.PostNotices)))
	began := r.now
	for _, x := range []struct{ asked, pause time.Duration }{
		{0, time.Second},
		{time.Second, 2 * time.Second},
		{-time.Hour, 4 * time.Second},
		{2 * time.Hour, 2 * time.Hour},
		{1 << 62 / 1_000_000 * time.Millisecond, 22*time.Hour - 7*time.Second},
	} {
		r.must(notices.Attempt{Reason: "busy", PauseMs: x.asked.Milliseconds()}.Command(1))
		r.now = r.now.Add(x.pause - time.Millisecond)
		told(t, fmt.Sprint("due before ", x.pause), r.due())
		r.now = r.now.Add(time.Millisecond)
		told(t, fmt.Sprint("due after ", x.pause), r.due(), "1 mail a@example.com")
	}
	if r.now.Sub(began) != notices.DeliveryTime*time.Millisecond {
		t.Errorf("the last attempt is %s after the first", r.now.Sub(began))
	}
	r.must(notices.Attempt{Reason: "busy", PauseMs: 1000}.Command(1))
	if d := r.s.View().Deliveries(notices.DeliveryPage{}, 1)[0]; d.State != notices.DeliveryDead {
		t.Errorf("after a day: %+v", d)
	}
}

// A webhook that wants no more notices stays disabled until it accepts a test notice or is
// replaced.
func TestWebhookEnds(t *testing.T) {
	r := claro(t)
	const url = "https://a.example.com/x"
	lost := func(node string) {
		t.Helper()
		r.must(postBody(&fsmpb.PostNotices{Nodes: []*fsmpb.NodeSubject{{Node: node, LostMs: 1}}}))
	}
	ended := func(want bool) {
		t.Helper()
		if w := r.s.View().Webhooks()[0]; (w.EndedMs != 0) != want {
			t.Errorf("ended: %d, want %t", w.EndedMs, want)
		}
		checkRestored(t, r.s)
	}
	r.must(webhookBody("ops", url))
	lost("n2")
	r.must(notices.Attempt{Hopeless: true, Reason: "gone", Gone: "https://other.example.com/"}.Command(1))
	ended(false)
	lost("n3")
	r.must(notices.Attempt{Hopeless: true, Reason: "gone", Gone: url}.Command(2))
	ended(true)
	lost("n4")
	told(t, "due of a webhook that has ended", r.due())
	r.must(testNoticeBody("", "ops"))
	r.must(postBody(new(fsmpb.PostNotices)))
	told(t, "due of a test", r.due(), "3 webhook ops")
	r.must(notices.Attempt{Delivered: true}.Command(3))
	ended(false)
	lost("n5")
	r.must(notices.Attempt{Hopeless: true, Reason: "gone", Gone: url}.Command(4))
	ended(true)
	r.must(webhookBody("ops", url))
	ended(false)
}

// A delivery is retried with growing pauses for a day, and is then dead. A permanent failure ends
// it at once. An operator can resend it.
func TestDeliveriesAreGivenUp(t *testing.T) {
	r := claro(t)
	r.must(testNoticeBody("a@example.com", ""))
	r.must(postBody(new(fsmpb.PostNotices)))
	made := r.now
	var pauses []time.Duration
	one := func() *notices.Delivery { return r.s.View().Deliveries(notices.DeliveryPage{}, 1)[0] }
	for one().State == notices.DeliveryWaiting {
		if len(pauses) > 100 {
			t.Fatal("it is never given up")
		}
		r.must(notices.Attempt{Reason: "no answer"}.Command(1))
		pause := time.UnixMilli(one().NextMs).Sub(r.now)
		pauses = append(pauses, pause)
		r.now = r.now.Add(max(pause, 0))
	}
	if got := fmt.Sprint(pauses[:4], pauses[12], pauses[20]); got != "[1s 2s 4s 8s] 1h0m0s 1h0m0s" {
		t.Errorf("the pauses were %s", got)
	}
	d := one()
	if d.State != notices.DeliveryDead || d.Reason != "no answer" || int(d.Attempts) != len(pauses) ||
		r.now.Sub(made) < 24*time.Hour || r.now.Sub(made) > 25*time.Hour {
		t.Errorf("after %v: %+v", r.now.Sub(made), d)
	}
	told(t, "due of what is dead", r.due())
	r.must(resendBody(1))
	told(t, "due of what is sent again", r.due(), "1 mail a@example.com")
	r.must(notices.Attempt{Hopeless: true, Reason: "no such\naddress" + strings.Repeat("é", plain.MaxNote)}.Command(1))
	if d := one(); d.State != notices.DeliveryDead || d.Attempts != 1 ||
		!strings.HasPrefix(d.Reason, "no such address") || len(d.Reason) > plain.MaxNote {
		t.Errorf("after a refusal: %+v", d)
	}
	if dead := r.s.View().Deliveries(notices.DeliveryPage{State: notices.DeliveryDead, Notice: 1}, 5); len(dead) != 1 {
		t.Errorf("%d dead deliveries are listed", len(dead))
	}
	r.refused(refusals.DeliveryNotFound, resendBody(9))
	checkRestored(t, r.s)
}

// Old notices get no deliveries, so that turning on notifications does not flood anybody.
func TestOldNoticesAreNotDelivered(t *testing.T) {
	r := claro(t)
	r.must(testNoticeBody("old@example.com", ""))
	r.now = r.now.Add(25 * time.Hour)
	r.must(testNoticeBody("new@example.com", ""))
	r.must(postBody(new(fsmpb.PostNotices)))
	told(t, "due", r.due(), "1 mail new@example.com")
	if r.s.View().HasUnpostedNotices() {
		t.Error("there are notices without deliveries still")
	}
}

// Deliveries are deleted with their notices, so their number is bounded too.
func TestDeliveriesGoWithTheirNotices(t *testing.T) {
	t.Parallel()
	r := claro(t)
	for range notices.MaxNotices + 10 {
		r.notices().AddNotice(&notices.Notice{Kind: notices.NoticeTest, Address: "a@example.com"})
		if r.s.Counters.LastNotice%notices.PostedAtOnce == 0 {
			r.s.postNotices(new(fsmpb.Outcome), new(fsmpb.PostNotices))
		}
	}
	if n := r.s.DeliveryTable.Len(); n != notices.MaxNotices-10 || r.s.Outbox.Keys.Len() != n {
		t.Errorf("%d deliveries, %d of them waiting", n, r.s.Outbox.Keys.Len())
	}
	checkState(t, r.s)
}

func TestWebhooks(t *testing.T) {
	r := claro(t)
	for _, url := range []string{
		"", "http://a.example.com", "https://", "ftp://a", "https://a b", "https://é",
		"https://" + strings.Repeat("a", notices.MaxWebhookURL),
	} {
		r.refused(refusals.Invalid, webhookBody("a", url))
	}
	r.refused(refusals.Invalid, webhookBody("a b", "https://a"))
	r.refused(refusals.Invalid, webhookBody("a", "https://a", notices.NodeLost, notices.NodeLost))
	r.refused(refusals.WebhookNotFound, testNoticeBody("", "a"))
	r.refused(refusals.Invalid, testNoticeBody("a@b", "a"))
	r.refused(refusals.Invalid, testNoticeBody("", ""))
	r.refused(refusals.WebhookNotFound, &fsmpb.Body{Kind: &fsmpb.Body_DeleteWebhook{DeleteWebhook: &fsmpb.DeleteWebhook{Name: "a"}}})
	for n := range notices.MaxWebhooks {
		r.must(webhookBody(fmt.Sprint("w", n), "https://a"))
	}
	r.refused(refusals.WebhookLimitReached, webhookBody("more", "https://a"))
	r.must(webhookBody("w3", "https://b", "a_kind_of_a_newer_build"))
	if w, _ := r.s.WebhookTable.Get("w3"); w.URL != "https://b" || len(r.s.View().Webhooks()) != notices.MaxWebhooks {
		t.Errorf("the replaced webhook is %+v, want the URL https://b and no additional webhook", w)
	}
	checkRestored(t, r.s)
}

// Reminders go out 60, 30, 7 and 1 days before an end, once each. They start again if a revision
// moves the end.
func TestEndsAreToldAhead(t *testing.T) {
	r := newReplica(t)
	contract := testContract("acme", 1, primaryUsers(5))
	contract.Expiry, contract.Products = testEpoch.AddDate(0, 0, 100),
		map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 10}}
	r.must(contractBody(mustSign(t, contract, vendorKey)))
	for name, days := range map[string]int{"short": 50, "long": 0, "as-long": 500} {
		p := &fsmpb.Pool{Name: name, Contract: "acme", Size: 2, Products: []*fsmpb.PoolProduct{{Name: "cad"}}}
		if days > 0 {
			p.ValidUntilMs = testEpoch.AddDate(0, 0, days).UnixMilli()
		}
		r.must(poolBody(p, true))
		r.must(activatePoolBody(name, true))
	}
	day := func(n int) { r.now = testEpoch.AddDate(0, 0, n) }
	pool := func(days int) string { return fmt.Sprintf("pool_expires it@example.com acmeshort 0 %d", days) }
	end := func(days int) string { return fmt.Sprintf("contract_expires it@example.com acme 0 %d", days) }
	// At the first scan, the pool is already less than 60 days from its end. That gives one
	// reminder.
	told(t, "day 0", r.post(), pool(50))
	told(t, "day 0 again", r.post())
	day(39)
	told(t, "day 39", r.post(), pool(11))
	day(40)
	told(t, "day 40", r.post(), end(60))
	day(45)
	told(t, "day 45", r.post(), pool(5))
	contract.Revision, contract.Expiry = 2, testEpoch.AddDate(0, 0, 75)
	r.must(contractBody(mustSign(t, contract, vendorKey)))
	told(t, "an earlier end", r.post(), end(30))
	contract.Revision, contract.Expiry = 3, testEpoch.AddDate(0, 0, 200)
	r.must(contractBody(mustSign(t, contract, vendorKey)))
	told(t, "a later end", r.post())
	day(141)
	told(t, "day 141", r.post(), end(59))
	day(199)
	told(t, "day 199", r.post(), end(1))
	day(200)
	told(t, "the end", r.post(), "contract_ended it@example.com acme 0 0")
	told(t, "the end again", r.post())
	contract.Revision, contract.Expiry = 4, testEpoch.AddDate(2, 0, 0)
	r.must(contractBody(mustSign(t, contract, vendorKey)))
	told(t, "a renewal", r.post())
	if n := r.s.sentNotices.Len(); n != 0 {
		t.Errorf("%d rows are left of what was told", n)
	}
}

// Usage warnings go out at 80 and 95 %, once each, however use changes within a day. A peak between
// two scans counts.
func TestUseIsWarnedOf(t *testing.T) {
	r := newReplica(t)
	contract := testContract("acme", 1, primaryUsers(30))
	contract.Products = map[string]signed.Product{
		"cad": {Model: signed.Floating, Quantity: 100}, "cam": {Model: signed.Floating, Quantity: 100},
	}
	r.must(contractBody(mustSign(t, contract, vendorKey)))
	r.must(createBody("acme", "site", primary(20)))
	r.must(poolBody(&fsmpb.Pool{
		Name: "p", Contract: "acme", Size: 50,
		Products: []*fsmpb.PoolProduct{{Name: "cad", Cap: 5}, {Name: "cam", Cap: 5}},
	}, true))
	r.must(activatePoolBody("p", true))
	take := func(product string, n uint64) uint64 {
		o := r.must(checkoutBody(&fsmpb.Checkout{
			Pool: "p", Product: product, User: "a@b.c", Client: "x", Holder: holder(1), Count: n, Ttl: 3600 * 24,
		}))
		return o.GetLease().GetLease().GetId()
	}
	give := func(lease uint64) {
		r.must(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: lease, Holder: holder(1)}}})
	}
	first := take("cad", 5)
	told(t, "half", r.post())
	// The caps allow only 10 of the pool's 50 seats to be used.
	second := take("cam", 3)
	give(second)
	told(t, "a rush of 8 of 10", r.post(), "pool_filling it@example.com acmep 80 0")
	give(take("cam", 4))
	told(t, "9 of 10", r.post())
	give(take("cam", 5))
	told(t, "10 of 10", r.post(), "pool_filling it@example.com acmep 95 0")
	give(first)
	r.now = r.now.Add(2 * time.Hour)
	told(t, "nothing in use", r.post())
	give(take("cad", 5))
	give(take("cam", 5))
	r.now = r.now.Add(23 * time.Hour)
	told(t, "a day later", r.post())
	if n := r.s.sentNotices.Len(); n != 0 {
		t.Errorf("%d warnings are not over", n)
	}
	take("cad", 5)
	take("cam", 5)
	told(t, "the next episode", r.post(), "pool_filling it@example.com acmep 95 0")

	r.must(syncBody(1, manyListed("primary", "u", 15)))
	told(t, "15 of 20 accounts", r.post())
	r.must(syncBody(1, manyListed("primary", "u", 16)))
	told(t, "16 of 20 accounts", r.post(), "area_filling it@example.com acmesite 80 0")
	r.must(&fsmpb.Body{
		Kind: &fsmpb.Body_PutSettings{
			PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{WarnPercent: 60, AlarmPercent: 81}},
		},
	})
	r.must(syncBody(1, manyListed("primary", "u", 17)))
	told(t, "17 of 20 accounts, with other settings", r.post(), "area_filling it@example.com acmesite 81 0")
	r.must(removeBody(1))
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "p", Force: true}}})
	r.post()
	if n := r.s.sentNotices.Len(); n != 0 {
		t.Errorf("%d warnings are left of what is gone", n)
	}
}

// A7: an answered or rejected license request creates a notice, but a withdrawn one does not.
func TestAnswersAreTold(t *testing.T) {
	r := claro(t)
	for range 4 {
		r.must(openRequestBody("claro", "extranet", "", 5))
	}
	r.must(closeRequestBody(1, true, ""))
	r.must(closeRequestBody(2, false, "no budget"))
	next := testContract("claro", 2, map[string]uint64{"primary": 1_000_000, "extranet": 10})
	next.Answers = []uint64{3}
	r.must(contractBody(mustSign(t, next, vendorKey)))
	told(t, "answers", r.post(), "request_answered it@example.com claro 0 0", "request_answered it@example.com claro 0 0")
	list := r.s.View().Notices(0, 10)
	if list[0].StateName() != "rejected" || list[0].Answer != "no budget" || list[1].StateName() != "answered" || list[1].Request != 3 {
		t.Errorf("got %+v and %+v, want a rejection with its reason, then the answer to request 3", list[0], list[1])
	}
	r.must(closeRequestBody(4, false, ""))
	r.now = r.now.Add(25 * time.Hour)
	told(t, "an old answer", r.post())
}

// A lost node creates one notice to the operators, and no more until it has come back.
func TestLostNodesAreTold(t *testing.T) {
	r := claro(t)
	r.must(&fsmpb.Body{
		Kind: &fsmpb.Body_PutSettings{
			PutSettings: &fsmpb.PutSettings{
				Settings: &fsmpb.Settings{OperatorAddress: proto.String("ops@example.com")},
			},
		},
	})
	lost := func(since int64) {
		r.must(postBody(&fsmpb.PostNotices{Nodes: []*fsmpb.NodeSubject{{Node: "n2", LostMs: since}}}))
	}
	lost(1)
	lost(2)
	told(t, "lost", r.s.View().NotifiedNodes(notices.NodeLost), "n2")
	lost(0)
	told(t, "back", r.s.View().NotifiedNodes(notices.NodeLost))
	lost(3)
	if list := r.s.View().Notices(0, 9); len(list) != 2 || list[1].SinceMs != 3 || list[1].Address != "ops@example.com" {
		t.Errorf("%d notices", len(list))
	}
	r.must(&fsmpb.Body{
		Kind: &fsmpb.Body_PutSettings{
			PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{OperatorAddress: proto.String("")}},
		},
	})
	if x := r.s.View().Settings(); x.OperatorAddress != "" || x.WarnPercent != 80 {
		t.Errorf("the settings are %+v, want no operator address and a warning at 80 percent", x)
	}
}

// Q2: an offer creates a notice only in a pool with MailOffers.
func TestOffersAreTold(t *testing.T) {
	for _, mails := range []bool{true, false} {
		r := newReplica(t)
		contract := testContract("acme", 1, nil)
		contract.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 10}}
		r.must(contractBody(mustSign(t, contract, vendorKey)))
		p := &fsmpb.Pool{
			Name: "p", Contract: "acme", Size: 1, QueueLimit: 5, OfferTtl: 599, MailOffers: mails,
			Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		}
		if mails {
			r.refused(refusals.Invalid, poolBody(p, true))
		}
		p.OfferTtl = 600
		r.must(poolBody(p, true))
		r.must(activatePoolBody("p", true))
		ask := func(user string) *fsmpb.Outcome {
			return r.must(checkoutBody(&fsmpb.Checkout{Pool: "p", Product: "cad", User: user, Client: "x", Holder: holder(1), Queue: true}))
		}
		lease := ask("ann@example.com").GetLease().GetLease().GetId()
		ask("bob@example.com")
		ask("cid")
		r.post()
		r.must(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: lease, Holder: holder(1)}}})
		got := slicesWith(r.post(), "seats_offered")
		if !mails {
			told(t, "offers of a pool that does not want it", got)
			continue
		}
		told(t, "offers", got, "seats_offered bob@example.com acmep 0 0")
		r.must(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: 1, Holder: holder(1)}}})
		told(t, "after the claim", slicesWith(r.post(), "seats_offered"))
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
	r := claro(t)
	r.must(testNoticeBody("a@example.com", ""))
	r.must(postBody(new(fsmpb.PostNotices)))
	for hours, want := range map[int]string{1: "waiting", 25: "dead"} {
		s := r.s.View().Fork()
		if err := s.TakeOverFrom(r.s.View(), Restoration{
			Index: 99, Term: 2, NowMs: r.now.Add(time.Duration(hours) * time.Hour).UnixMilli(), Actor: "operator",
			RequestID: "x",
		}); err != nil {
			t.Fatal(err)
		}
		if d := s.View().Deliveries(notices.DeliveryPage{}, 1)[0]; d.StateName() != want {
			t.Errorf("after %d hours it is %s", hours, d.StateName())
		}
		checkState(t, s)
	}
}
