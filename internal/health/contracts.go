package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/display/noun"
)

func quorumText(voters int) string {
	switch spare := voters - (voters/2 + 1); {
	case voters == 1:
		return "there is only one voter: if it fails, the cluster can't accept writes"
	case spare == 0:
		return fmt.Sprintf("%d voters are healthy; the cluster can't tolerate a failure", voters)
	default:
		return fmt.Sprintf("%d voters are healthy; the cluster can tolerate the failure of %d", voters, spare)
	}
}

// worstClock is how far two members' clocks are apart at most.
func worstClock(members []apiv1.Member) string {
	var least, most int64
	for _, m := range members {
		if m.ClockOffsetMs != nil {
			least, most = min(least, *m.ClockOffsetMs), max(most, *m.ClockOffsetMs)
		}
	}
	return noun.Span(time.Duration(most-least) * time.Millisecond)
}

func versionsOf(members []apiv1.Member) (list []string) {
	for _, m := range members {
		if m.Version != "" && !slices.Contains(list, m.Version) {
			list = append(list, m.Version)
		}
	}
	slices.Sort(list)
	return list
}

// strengths lists the facts that show that a node is healthy.
func strengths(x Asked) (list []string) {
	v := x.Value
	list = append(list, string(v.Role))
	if v.Disk != nil {
		list = append(list, amountOf(v.Disk.FreeBytes)+" of disk space left")
	}
	if v.CertificateEnds != nil {
		list = append(list, "its certificate "+until(v.CertificateEnds))
	}
	return list
}

// examineContracts warns of contracts whose vendor key was revoked, and of those whose seats the cluster can't prove.
// It reports nothing if the token may not read contracts.
func (d *doctor) examineContracts(c *client.Client) {
	all, err := command.Pages(func(after string) (*client.Answer[apiv1.ContractList], error) {
		return c.Contracts(d.Ctx(), client.ContractPage{After: after})
	}, func(l *apiv1.ContractList) string { return l.Next })
	if err != nil {
		return
	}
	for _, x := range all.Value.Contracts {
		if x.VendorKeyRevoked && !x.Ended {
			const next = "Ask the vendor whether the contract is genuine, and for a copy signed with a valid key. " +
				"The revision can stay the same."
			d.warn("contracts", next,
				"contract %s is signed by vendor key %s, which was revoked", x.ID, x.VendorKey)
		}
		if x.Unproven && !x.Ended {
			d.warn("contracts",
				"Send the vendor this cluster's key (`licet cluster keys` shows it), and ask them to sign the "+
					"contract for that key.",
				"contract %s is bound to cluster key %s, which is not this cluster's key or a proven predecessor of "+
					"it, so the vendor's programs reject its seats", x.ID, x.ClusterKey)
		}
	}
	d.examineShortfalls(all.Value.Contracts)
}

// examineShortfalls reports purchased seats that no pool can grant. It never fails, because a size may be deliberate.
func (d *doctor) examineShortfalls(list []apiv1.Contract) {
	var fixed []string
	for _, c := range list {
		for _, x := range c.Shortfalls {
			switch w := noun.Shortfall(c, x); {
			case noun.AsSold(x):
				fixed = append(fixed, x.Pool)
			case c.CustomerID != "":
				d.warn("seats", w.Next, "customer %s: %s", c.Customer, w.What)
			default:
				d.warn("seats", w.Next, "%s", w.What)
			}
		}
	}
	if fixed != nil {
		slices.Sort(fixed)
		d.ok("seats", "an operator has fixed these pools at less than their contracts grant: %s",
			noun.Some(slices.Compact(fixed)))
	}
}

// setbackAge is how long the doctor warns after a cluster has gone back to an earlier state. By then, the leases that
// the cluster has forgotten have ended, except for long borrows.
const setbackAge = 31 * 24 * time.Hour

func (d *doctor) examineSetback(nodes []Asked) {
	for _, x := range nodes {
		if x.Value == nil || x.Value.SetBack == nil || time.Since(*x.Value.SetBack) > setbackAge {
			continue
		}
		d.warn("data",
			"Find out which node was started from an old disk image or an old copy of its data. "+
				"`licet audit list --kind note_setback` shows who detected it.",
			"on %s, a program detected that the cluster had been rolled back to an older copy of its data; "+
				"seats may have been granted twice", noun.When(*x.Value.SetBack))
		return
	}
}

// examineCounts warns of the wrong counts that the cluster has not corrected yet (rule D6).
func (d *doctor) examineCounts(members []apiv1.Member) {
	for _, m := range members {
		if m.Miscounted != "" {
			d.warn("counts",
				"If an upgrade is in progress, finish it on all nodes. "+
					"The cluster then recalculates the counts automatically.",
				"the counts on %s don't match its data (%s), so requests may be wrongly granted or denied", m.ID,
				m.Miscounted)
		}
	}
}

// examineTokens warns of API tokens that expire within 30 days.
func (d *doctor) examineTokens(c *client.Client) {
	all, _ := AllTokens(d.Ctx(), c.Tokens) // without the right to read tokens, there is nothing to report
	for _, x := range all {
		if x.Expires == nil || x.State != apiv1.TokenStateActive {
			continue
		}
		from, warns := (&tokens.Token{CreatedMs: x.Created.UnixMilli(), ExpiryMs: x.Expires.UnixMilli()}).WarnsFrom()
		if warns && time.Now().UnixMilli() >= from && time.Until(*x.Expires) < 30*24*time.Hour {
			d.warn("tokens", "Create a new token with `licet token create`, distribute it, and revoke this one.",
				"token %d (%s) expires at %s", x.ID, x.Name, noun.When(*x.Expires))
		}
	}
}
