package notices_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// dueDeliveries returns the letters that are due, each as "ID RECEIVER".
func dueDeliveries(r *Replica) (list []string) {
	for _, l := range r.State.View().DueLetters(r.Now.UnixMilli(), 100) {
		list = append(list, fmt.Sprint(l.ID, " ", strings.TrimPrefix(l.Receiver(), "test of ")))
	}
	return list
}

// A6: each receiver gets its notices in order, and a failing receiver does not delay the others.
func TestDeliveriesAreInOrderForEachReceiver(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(WebhookBody("all", "https://a.example.com/x"))
	r.Must(WebhookBody("lost", "https://b.example.com/", notices.NodeLost))
	WantNotices(t, "due of nothing", dueDeliveries(r))
	r.Must(SendTestBody("a@example.com", ""))
	r.Must(SendTestBody("b@example.com", ""))
	r.Must(SendTestBody("a@example.com", ""))
	r.Notices().AddNotice(&notices.Notice{Kind: notices.NodeLost, Webhook: "all"})
	r.Must(PostBody(&fsmpb.PostNotices{Nodes: []*fsmpb.NodeSubject{{Node: "n2", LostMs: 1}}}))
	// A test notice goes only to its own receiver. The lost node goes to both webhooks, but not by
	// e-mail, because no operator address is set.
	WantNotices(t, "due", dueDeliveries(r), "1 mail a@example.com", "2 mail b@example.com", "4 webhook all",
		"6 webhook lost")
	r.Must(notices.Attempt{Delivered: true}.Command(2))
	r.Must(notices.Attempt{Reason: "busy"}.Command(1))
	WantNotices(t, "due in a pause", dueDeliveries(r), "4 webhook all", "6 webhook lost")
	r.Now = r.Now.Add(time.Second)
	WantNotices(t, "due after the pause", dueDeliveries(r), "4 webhook all", "6 webhook lost", "1 mail a@example.com")
	r.Must(notices.Attempt{Delivered: true}.Command(1))
	r.Must(notices.Attempt{Delivered: true}.Command(4))
	WantNotices(t, "due next", dueDeliveries(r), "3 mail a@example.com", "5 webhook all", "6 webhook lost")
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeleteWebhook{DeleteWebhook: &fsmpb.DeleteWebhook{Name: "lost"}}})
	if l := r.State.View().DueLetters(r.Now.UnixMilli(), 100)[2]; l.To != nil || l.Webhook != "lost" ||
		l.Notice.Node != "n2" {
		t.Errorf("a letter to a webhook that is gone: %+v", l)
	}
	// A late or unknown result from an earlier leader changes nothing.
	before := LicensingDigest(r.State)
	r.Must(notices.Attempt{Reason: "late"}.Command(1))
	r.Must(notices.Attempt{Delivered: true}.Command(99))
	if LicensingDigest(r.State) != before {
		t.Error("an attempt at what does not wait changed something")
	}
	CheckRestored(t, r.State)
}

// A6
func TestTestsAndRealNotificationsDoNotWaitForEachOther(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(WebhookBody("ops", "https://a.example.com/x"))
	r.Must(SendTestBody("", "ops"))
	r.Must(PostBody(&fsmpb.PostNotices{Nodes: []*fsmpb.NodeSubject{{Node: "n2", LostMs: 1}}}))
	r.Restart()
	WantNotices(t, "due", dueDeliveries(r), "1 webhook ops", "2 webhook ops")
	r.Must(notices.Attempt{Reason: "403", FailedPermanently: true}.Command(1))
	r.Must(notices.Attempt{Reason: "403"}.Command(2))
	r.Must(SendTestBody("", "ops"))
	r.PostNotices()
	WantNotices(t, "due while the real one pauses", dueDeliveries(r), "3 webhook ops")
	Equal(t, "dead deliveries", r.State.DeadDeliveries, 0)
}

// A receiver gets the pause that it asks for, up to the end of the delivery time.
func TestDeliveriesWaitAsLongAsReceiversAsk(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(SendTestBody("a@example.com", ""))
	r.Must(PostBody(new(fsmpb.PostNotices)))
	began := r.Now
	for _, x := range []struct{ asked, pause time.Duration }{
		{0, time.Second},
		{time.Second, 2 * time.Second},
		{-time.Hour, 4 * time.Second},
		{2 * time.Hour, 2 * time.Hour},
		{1 << 62 / 1_000_000 * time.Millisecond, 22*time.Hour - 7*time.Second},
	} {
		r.Must(notices.Attempt{Reason: "busy", PauseMs: x.asked.Milliseconds()}.Command(1))
		r.Now = r.Now.Add(x.pause - time.Millisecond)
		WantNotices(t, fmt.Sprint("due before ", x.pause), dueDeliveries(r))
		r.Now = r.Now.Add(time.Millisecond)
		WantNotices(t, fmt.Sprint("due after ", x.pause), dueDeliveries(r), "1 mail a@example.com")
	}
	if r.Now.Sub(began) != notices.RetryPeriodMs*time.Millisecond {
		t.Errorf("the last attempt is %s after the first", r.Now.Sub(began))
	}
	r.Must(notices.Attempt{Reason: "busy", PauseMs: 1000}.Command(1))
	if d := r.State.View().Deliveries(notices.DeliveryPage{}, 1)[0]; d.State != notices.DeliveryDead {
		t.Errorf("after a day: %+v", d)
	}
}

// A webhook that wants no more notices stays disabled until it accepts a test notice or is
// replaced.
func TestWebhookEnds(t *testing.T) {
	r := ClaroReplica(t)
	const url = "https://a.example.com/x"
	lost := func(node string) {
		t.Helper()
		r.Must(PostBody(&fsmpb.PostNotices{Nodes: []*fsmpb.NodeSubject{{Node: node, LostMs: 1}}}))
	}
	ended := func(want bool) {
		t.Helper()
		if w := r.State.View().Webhooks()[0]; (w.DisabledMs != 0) != want {
			t.Errorf("ended: %d, want %t", w.DisabledMs, want)
		}
		CheckRestored(t, r.State)
	}
	r.Must(WebhookBody("ops", url))
	lost("n2")
	r.Must(
		notices.Attempt{
			FailedPermanently: true,
			Reason:            "gone",
			UnsubscribedURL:   "https://other.example.com/",
		}.Command(
			1,
		),
	)
	ended(false)
	lost("n3")
	r.Must(notices.Attempt{FailedPermanently: true, Reason: "gone", UnsubscribedURL: url}.Command(2))
	ended(true)
	lost("n4")
	WantNotices(t, "due of a webhook that has ended", dueDeliveries(r))
	r.Must(SendTestBody("", "ops"))
	r.Must(PostBody(new(fsmpb.PostNotices)))
	WantNotices(t, "due of a test", dueDeliveries(r), "3 webhook ops")
	r.Must(notices.Attempt{Delivered: true}.Command(3))
	ended(false)
	lost("n5")
	r.Must(notices.Attempt{FailedPermanently: true, Reason: "gone", UnsubscribedURL: url}.Command(4))
	ended(true)
	r.Must(WebhookBody("ops", url))
	ended(false)
}

// A delivery is retried with growing pauses for a day, and is then dead. A permanent failure ends
// it at once. An operator can resend it.
func TestDeliveriesAreGivenUp(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(SendTestBody("a@example.com", ""))
	r.Must(PostBody(new(fsmpb.PostNotices)))
	made := r.Now
	var pauses []time.Duration
	one := func() *notices.Delivery { return r.State.View().Deliveries(notices.DeliveryPage{}, 1)[0] }
	for one().State == notices.DeliveryWaiting {
		if len(pauses) > 100 {
			t.Fatal("it is never given up")
		}
		r.Must(notices.Attempt{Reason: "no answer"}.Command(1))
		pause := time.UnixMilli(one().NextAttemptMs).Sub(r.Now)
		pauses = append(pauses, pause)
		r.Now = r.Now.Add(max(pause, 0))
	}
	if got := fmt.Sprint(pauses[:4], pauses[12], pauses[20]); got != "[1s 2s 4s 8s] 1h0m0s 1h0m0s" {
		t.Errorf("the pauses were %s", got)
	}
	d := one()
	if d.State != notices.DeliveryDead || d.Reason != "no answer" || int(d.Attempts) != len(pauses) ||
		r.Now.Sub(made) < 24*time.Hour || r.Now.Sub(made) > 25*time.Hour {
		t.Errorf("after %v: %+v", r.Now.Sub(made), d)
	}
	WantNotices(t, "due of what is dead", dueDeliveries(r))
	r.Must(ResendBody(1))
	WantNotices(t, "due of what is sent again", dueDeliveries(r), "1 mail a@example.com")
	r.Must(
		notices.Attempt{
			FailedPermanently: true,
			Reason:            "no such\naddress" + strings.Repeat("é", plain.MaxNote),
		}.Command(
			1,
		),
	)
	if d := one(); d.State != notices.DeliveryDead || d.Attempts != 1 ||
		!strings.HasPrefix(d.Reason, "no such address") || len(d.Reason) > plain.MaxNote {
		t.Errorf("after a refusal: %+v", d)
	}
	page := notices.DeliveryPage{State: notices.DeliveryDead, Notice: 1}
	if dead := r.State.View().Deliveries(page, 5); len(dead) != 1 {
		t.Errorf("%d dead deliveries are listed", len(dead))
	}
	r.MustFail(refusals.DeliveryNotFound, ResendBody(9))
	CheckRestored(t, r.State)
}

// Old notices get no deliveries, so that turning on notifications does not flood anybody.
func TestOldNoticesAreNotDelivered(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(SendTestBody("old@example.com", ""))
	r.Now = r.Now.Add(25 * time.Hour)
	r.Must(SendTestBody("new@example.com", ""))
	r.Must(PostBody(new(fsmpb.PostNotices)))
	WantNotices(t, "due", dueDeliveries(r), "1 mail new@example.com")
	if r.State.View().HasUnpostedNotices() {
		t.Error("there are notices without deliveries still")
	}
}

func TestWebhooks(t *testing.T) {
	r := ClaroReplica(t)
	for _, url := range []string{
		"", "http://a.example.com", "https://", "ftp://a", "https://a b", "https://é",
		"https://" + strings.Repeat("a", notices.MaxWebhookURL),
	} {
		r.MustFail(refusals.Invalid, WebhookBody("a", url))
	}
	r.MustFail(refusals.Invalid, WebhookBody("a b", "https://a"))
	r.MustFail(refusals.Invalid, WebhookBody("a", "https://a", notices.NodeLost, notices.NodeLost))
	r.MustFail(refusals.WebhookNotFound, SendTestBody("", "a"))
	r.MustFail(refusals.Invalid, SendTestBody("a@b", "a"))
	r.MustFail(refusals.Invalid, SendTestBody("", ""))
	r.MustFail(refusals.WebhookNotFound, &fsmpb.Body{Kind: &fsmpb.Body_DeleteWebhook{
		DeleteWebhook: &fsmpb.DeleteWebhook{Name: "a"},
	}})
	for n := range notices.MaxWebhooks {
		r.Must(WebhookBody(fmt.Sprint("w", n), "https://a"))
	}
	r.MustFail(refusals.WebhookLimitReached, WebhookBody("more", "https://a"))
	r.Must(WebhookBody("w3", "https://b", "a_kind_of_a_newer_build"))
	if w := r.State.WebhookTable.Row("w3"); w.URL != "https://b" ||
		len(r.State.View().Webhooks()) != notices.MaxWebhooks {
		t.Errorf("the replaced webhook is %+v, want the URL https://b and no additional webhook", w)
	}
	CheckRestored(t, r.State)
}
