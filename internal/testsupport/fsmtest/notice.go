package fsmtest

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
)

// ContactBody sets the contact address of a contract.
func ContactBody(contract, address string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_SetResponsible{SetResponsible: &fsmpb.SetResponsible{
		Contract: contract, Address: address,
	}}}
}

// WebhookBody creates or replaces a webhook.
func WebhookBody(name, url string, kinds ...notices.NoticeKind) *fsmpb.Body {
	cmd := &fsmpb.PutWebhook{Name: name, Url: url}
	for _, kind := range kinds {
		cmd.Kinds = append(cmd.Kinds, string(kind))
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_PutWebhook{PutWebhook: cmd}}
}

// SendTestBody sends a test notification.
func SendTestBody(address, webhook string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_TestNotice{TestNotice: &fsmpb.TestNotice{Address: address, Webhook: webhook}}}
}

// PostBody wraps a PostNotices command.
func PostBody(cmd *fsmpb.PostNotices) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: cmd}}
}

// ResendBody sends a delivery again.
func ResendBody(delivery uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ResendDelivery{ResendDelivery: &fsmpb.ResendDelivery{Delivery: delivery}}}
}

// PostNotices creates the notifications that are due, as a leader does, and describes each new one as "KIND ADDRESS
// SUBJECT PERCENT DAYS". It also checks that a second scan finds nothing due, because a real leader would otherwise
// propose the same command for ever (rule D4).
func (r *Replica) PostNotices() (descriptions []string) {
	r.T.Helper()
	r.followers.Check(r.T, r.State.View(), r.Now.UnixMilli())
	last := r.State.Counters.LastNotice
	scan := func() *fsmpb.PostNotices { return new(fsm.NoticeScan).Next(r.State.View(), r.Now.UnixMilli()) }
	if found := scan(); found != nil || r.State.View().HasUnpostedNotices() {
		if found == nil {
			found = new(fsmpb.PostNotices)
		}
		r.Must(PostBody(found))
	}
	if again := scan(); again != nil {
		r.T.Fatalf("a second scan found %v, want nothing", again)
	}
	CheckRestored(r.T, r.State)
	for _, n := range r.State.View().Notices(last, 1000) {
		descriptions = append(descriptions, fmt.Sprint(n.Kind, " ", n.Address, " ", n.Contract, n.Pool, n.Instance,
			n.Node, " ", n.Percent, " ", n.Days))
	}
	return descriptions
}

// WantNotices compares descriptions of notifications, such as those from PostNotices.
func WantNotices(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	Equal(t, what, fmt.Sprintf("%q", got), fmt.Sprintf("%q", want))
}
