package events

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
)

// An erasure removes a person's hosts and addresses, so reports can no longer match them with the stored groups. The
// groups that the audit entries name for those hosts take their place (rule R4).

// HostIsErased reports whether the payer has HostGroups in place of a host and an address.
func (p Payer) HostIsErased() bool {
	isNumbered := base.IsErased(p.User) && strings.HasPrefix(p.Host, base.ErasedName+"-")
	return isNumbered || p.Host == base.ErasedName || p.IP == base.ErasedName
}

func (p Payer) withHostGroups(x *fsmpb.HostGroups) Payer {
	if p.HostIsErased() {
		p.HostGroups = JoinGroups(x.Groups)
	}
	return p
}

// applyHostGroups follows the outcome's other changes, which add the leases and tickets.
func (l *Ledger) applyHostGroups(outcome *fsmpb.Outcome) {
	if l.NameNow == nil {
		return // nobody is charged
	}
	for _, x := range outcome.HostGroups {
		if lease := l.Leases[x.Lease]; lease != nil {
			l.changePayer(lease, lease.ownHolding.payers[0].withHostGroups(x))
		} else if queued := l.findTicket(x.Ticket); queued != nil {
			l.reassign(&queued.offer, queued.offer.payers[0].withHostGroups(x))
		}
	}
}

// standbyPayer returns who pays for the use of a standby seat during a network partition.
func standbyPayer(change *fsmpb.SeatChange, outcome *fsmpb.Outcome) Payer {
	payer := payerOf(&fsmpb.Checkout{User: change.User, Client: change.Client, CostCentre: change.CostCentre})
	i := slices.IndexFunc(outcome.HostGroups, func(x *fsmpb.HostGroups) bool { return x.Lease == change.Lease })
	if i < 0 {
		return payer
	}
	return payer.withHostGroups(outcome.HostGroups[i])
}
