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

// NormaliseCheckout rewrites a checkout's user, groups and host (Client) in the spellings that the cluster has stored.
// It also removes whatever older nodes would reject during an upgrade.
func NormaliseCheckout(v *fsm.View, checkout *fsmpb.Checkout) {
	if v.Rules() == 0 {
		// The cluster still has the first revision of the rules, which ignores the program's release date. A node
		// of an older version may still become the leader, and can't read this field.
		checkout.ReleasedMs = 0
	}
	user := names.Person(checkout.User)
	if spellings := names.Spellings(checkout.User); len(spellings) > 1 {
		user = listedSpelling(v, checkout, append([]string{user}, spellings...))
	}
	checkout.User = user
	if len(checkout.Groups) > 0 {
		spellGroups(checkout.Groups)
		// During an upgrade, drop the group names that older nodes would reject. No pool can refer to such a group
		// yet.
		checkout.Groups = slices.DeleteFunc(checkout.Groups, func(name string) bool { return !v.AcceptsGroup(name) })
	}
	normaliseCheckoutHost(v, checkout)
}

// normaliseCheckoutHost makes different spellings of a host's name count as one host (rule N1).
func normaliseCheckoutHost(v *fsm.View, checkout *fsmpb.Checkout) {
	host := names.Machine(checkout.Client)
	// Machine holds the normalised name. It stays empty if that is simply Client in lower case.
	respelled := v.HasRule(rules.MachinesHaveOneSpelling) && host != names.LowerASCII(checkout.Client)
	if respelled && plain.CheckLine("client", host) == nil {
		checkout.Machine = host
	}
	if !checkout.Queue {
		return
	}
	// If the user is already in the queue on this host, use the spelling of that ticket.
	if client := v.WaitingClient(checkout); client != "" && names.Machine(client) == names.Machine(checkout.Client) {
		checkout.Client = client
	}
}

// listedSpelling returns the user's name as it is spelled in the access lists of the request's pool. spellings[0] is
// the normalised name, and the others are forms that older versions may have stored. If licet is to choose the pool
// (Choice), the first candidate pool that lists one of those other forms decides.
func listedSpelling(v *fsm.View, checkout *fsmpb.Checkout, spellings []string) string {
	if checkout.Choice == nil {
		return v.ListedSpelling(checkout.Pool, checkout.Product, spellings)
	}
	for _, pool := range v.CandidatePoolNames(checkout) {
		if found := v.ListedSpelling(pool, checkout.Product, spellings); found != names.LowerASCII(spellings[0]) {
			return found
		}
	}
	return spellings[0]
}

// SentNames holds a checkout's user and client exactly as they were sent. Programs compare the
// response with these names.
type SentNames struct{ user, Host string }

// SentNamesOf saves a checkout's names. Call it before they are normalised.
func SentNamesOf(checkout *fsmpb.Checkout) SentNames {
	return SentNames{checkout.User, checkout.Client}
}

// HostName returns the client name as it was sent if client is the same machine (rule N1). Otherwise
// it returns client.
func (n SentNames) HostName(client string) string {
	if client != n.Host && names.Machine(client) == names.Machine(n.Host) {
		return n.Host
	}
	return client
}

// BorrowToken builds the content of a borrow token. It uses the names that were sent, because the
// offline verifier knows only those.
func (n SentNames) BorrowToken(cluster string, lease *fsmpb.LeaseStatus) *signed.Borrow {
	borrow := seats.BorrowToken(cluster, lease)
	borrow.Client = n.HostName(borrow.Client)
	if names.Key(borrow.User) == names.Key(n.user) && plain.CheckLine("user", n.user) == nil {
		borrow.User = names.LowerASCII(n.user)
	}
	return borrow
}
