package fsmtest

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// Holder returns a holder id that depends only on n.
func Holder(n byte) []byte {
	h := make([]byte, leases.HandleHashSize)
	h[0] = n
	return h
}

// CheckoutBody wraps a Checkout command.
func CheckoutBody(request *fsmpb.Checkout) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: request}}
}

// RenewalBody renews a lease.
func RenewalBody(lease uint64, holder []byte) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: lease, Holder: holder}}}
}

// IdleBody renews a lease of Holder(1), and reports for how long its user has been idle.
func IdleBody(lease uint64, seconds uint32) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: lease, Holder: Holder(1), Idle: seconds}}}
}

// ClaimBody claims the seats that are offered to a ticket.
func ClaimBody(ticket uint64, holder []byte) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: ticket, Holder: holder}}}
}

// CheckInBody checks a lease in.
func CheckInBody(lease uint64, holder []byte) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: lease, Holder: holder}}}
}

// ConfirmBorrowBody presents a borrow token for confirmation.
func ConfirmBorrowBody(token, lock string) *fsmpb.Body {
	// The lock overrides this fingerprint.
	request := &fsmpb.Checkout{Holder: Holder(1), Fingerprint: signed.Sum([]byte("a copy"))}
	cmd := &fsmpb.ConfirmBorrow{Token: token, Lock: lock, Ask: request}
	return &fsmpb.Body{Kind: &fsmpb.Body_ConfirmBorrow{ConfirmBorrow: cmd}}
}

// ObserveBody reports the features of a monitored server.
func ObserveBody(server string, features ...*fsmpb.ObservedFeature) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Observe{Observe: &fsmpb.Observe{
		Server: server, ValidFor: 120, Features: features,
	}}}
}

// Revoke revokes a lease with a reason.
func (r *Replica) Revoke(lease uint64, reason string) {
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease, Reason: reason}}})
}

// WhyEnded returns the message that Holder(user) gets when it renews a lease that has ended.
func (r *Replica) WhyEnded(lease uint64, user byte) string {
	return refusals.Detail(r.MustFail(refusals.LeaseEnded, &fsmpb.Body{
		Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: lease, Holder: Holder(user)}},
	}))
}

// WantOffered checks whether a ticket has an offer.
func (r *Replica) WantOffered(ticket uint64, want bool) {
	r.T.Helper()
	x, refusal := r.State.View().Ticket(ticket)
	if refusal != nil || x.Ticket.Offered != want {
		r.T.Fatalf("ticket %d is offered: %t (%v), instead of %t", ticket, x.GetTicket().GetOffered(), refusal, want)
	}
}

// FrontBody moves a ticket to the front of the queue.
func FrontBody(ticket uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_MoveToFront{MoveToFront: &fsmpb.MoveToFront{Ticket: ticket}}}
}
