package spelling

import (
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// NormaliseCheckout spells a checkout's user as the pool's lists do. If the user already has a ticket on the
// same machine, it also spells the client as that ticket does.
func NormaliseCheckout(v *fsm.View, ask *fsmpb.Checkout) {
	if v.Rules() == 0 {
		// No contract can limit releases yet. An older version may still take over, and it can't
		// read this field.
		ask.ReleasedMs = 0
	}
	one := names.Person(ask.User)
	if spellings := names.Spellings(ask.User); len(spellings) > 1 {
		one = listedSpelling(v, ask, append([]string{one}, spellings...))
	}
	ask.User = one
	if len(ask.Groups) > 0 {
		spellGroups(ask.Groups)
		// An older version would refuse the other names, and no pool can have them yet.
		ask.Groups = slices.DeleteFunc(ask.Groups, func(name string) bool { return !v.AcceptsGroup(name) })
	}
	machine := names.Machine(ask.Client)
	respelled := v.Follows(rules.MachinesHaveOneSpelling) && machine != names.LowerASCII(ask.Client)
	if respelled && plain.CheckLine("client", machine) == nil {
		ask.Machine = machine
	}
	if !ask.Queue {
		return
	}
	if client := v.WaitingClient(ask); client != "" && names.Machine(client) == names.Machine(ask.Client) {
		ask.Client = client
	}
}

// listedSpelling returns the user's name as it is spelled in the lists of the request's pool. If the
// request names no pool, it uses the first candidate pool that has an old spelling.
func listedSpelling(v *fsm.View, ask *fsmpb.Checkout, spellings []string) string {
	if ask.Choice == nil {
		return v.ListedSpelling(ask.Pool, ask.Product, spellings)
	}
	for _, pool := range v.CandidatePoolNames(ask) {
		if found := v.ListedSpelling(pool, ask.Product, spellings); found != names.LowerASCII(spellings[0]) {
			return found
		}
	}
	return spellings[0]
}

// SentNames holds a checkout's user and client exactly as they were sent. Programs compare the
// response with these names.
type SentNames struct{ user, Client string }

func SentNamesOf(ask *fsmpb.Checkout) SentNames {
	return SentNames{ask.User, ask.Client}
}

// HostName returns the client name as it was sent if client is the same machine (rule N1). Otherwise
// it returns client.
func (w SentNames) HostName(client string) string {
	if client != w.Client && names.Machine(client) == names.Machine(w.Client) {
		return w.Client
	}
	return client
}

// BorrowToken builds the content of a borrow token. It uses the names that were sent, because the
// offline verifier knows only those.
func (w SentNames) BorrowToken(cluster string, x *fsmpb.LeaseStatus) *signed.Borrow {
	b := seats.BorrowToken(cluster, x)
	b.Client = w.HostName(b.Client)
	if names.Key(b.User) == names.Key(w.user) && plain.CheckLine("user", w.user) == nil {
		b.User = names.LowerASCII(w.user)
	}
	return b
}
