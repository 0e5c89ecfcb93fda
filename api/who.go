package api

import (
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/names"
)

// who is the user and client of a checkout as they were sent. Programs compare what they are answered with that.
type who struct{ user, client string }

func whoOf(ask *fsmpb.Checkout) who { return who{ask.User, ask.Client} }

// machine is the name of a client, as it was sent if it is the same machine (rule N1).
func (w who) machine(client string) string {
	if client != w.client && names.Machine(client) == names.Machine(w.client) {
		return w.client
	}
	return client
}

// borrow is the content of a borrow's token, which is verified where only what was sent is known.
func (w who) borrow(cluster string, x *fsmpb.LeaseStatus) *signed.Borrow {
	b := fsm.BorrowToken(cluster, x)
	if b.Client = w.machine(b.Client); names.Key(b.User) == names.Key(w.user) && fsm.CheckLine("user", w.user) == nil {
		b.User = names.LowerASCII(w.user)
	}
	return b
}
