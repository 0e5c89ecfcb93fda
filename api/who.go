package api

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// sentNames holds a checkout's user and client exactly as they were sent. Programs compare the
// response with these names.
type sentNames struct{ user, client string }

func sentNamesOf(ask *fsmpb.Checkout) sentNames { return sentNames{ask.User, ask.Client} }

// machine returns the client name as it was sent if client is the same machine (rule N1). Otherwise
// it returns client.
func (w sentNames) machine(client string) string {
	if client != w.client && names.Machine(client) == names.Machine(w.client) {
		return w.client
	}
	return client
}

// borrow builds the content of a borrow token. It uses the names that were sent, because the
// offline verifier knows only those.
func (w sentNames) borrow(cluster string, x *fsmpb.LeaseStatus) *signed.Borrow {
	b := seats.BorrowToken(cluster, x)
	b.Client = w.machine(b.Client)
	if names.Key(b.User) == names.Key(w.user) && plain.CheckLine("user", w.user) == nil {
		b.User = names.LowerASCII(w.user)
	}
	return b
}
