package fsm_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// TestModelReaches checks that TestModel's random histories have good coverage. Every kind of
// command must be both accepted and refused, and the important queue events must occur.
func TestModelReaches(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it needs hundreds of histories")
	}
	t.Parallel()
	for _, w := range workloads {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			signatures, counts := map[string]string{}, map[string]int{}
			rare := slices.Clone(w.milestones)
			for seed := 0; seed < 400 && len(rare) > 0; seed++ {
				rapid.Custom(func(r *rapid.T) int {
					m := newModelRun(t, w, 30, signatures)
					m.counts = counts
					for range 4 {
						m.play(r)
					}
					return 0
				}).Example(seed)
				rare = slices.DeleteFunc(rare, func(name string) bool { return counts[name] >= 4 })
			}
			for _, name := range rare {
				t.Errorf("only %d times: %s", counts[name], name)
			}
		})
	}
}

// bothWays returns an "accepted" and a "refused" milestone for each kind of command.
func bothWays(kinds ...string) (list []string) {
	for _, kind := range kinds {
		list = append(list, kind+" accepted", kind+" refused")
	}
	return list
}

func kindOf(body *fsmpb.Body) string {
	r := body.ProtoReflect()
	return string(r.WhichOneof(r.Descriptor().Oneofs().Get(0)).Name())
}

func (m *modelRun) reached(milestone string, is bool) {
	if is {
		m.counts[milestone]++
	}
}

// count records the milestones that an entry reached.
func (m *modelRun) count(was *fsm.View, ops []op, outcomes []*fsmpb.Outcome) {
	for i, out := range outcomes {
		switch kind := kindOf(ops[i].body); {
		case out.Repeated:
			m.counts["repeated"]++
		case out.Refusal != nil:
			m.counts[out.Refusal.Code]++
			m.reached(kind+" refused", out.Refusal.Code != string(refusals.IdempotencyMismatch))
		default:
			m.counts[kind+" accepted"]++
			m.countAccepted(was, ops[i].body, out)
		}
	}
	for _, now := range m.n.tickets {
		if before, ok := was.TicketTable().Get(now.Id); ok {
			m.reached("offer passed on", !before.Offered && now.Offered)
			m.reached("offer of many seats", !before.Offered && now.Offered && now.Ask.Count > 1)
			m.reached("offer withdrawn", before.Offered && !now.Offered)
		}
	}
	for _, p := range m.n.pools {
		m.reached("more out than the pool has", m.n.used(p.Name, "") > p.Size)
	}
	for _, c := range m.n.contracts {
		for product := range c.doc.Products {
			line := c.line(product)
			m.reached("promises above the quantity", m.n.promised(c.doc.ID, product) > line.Quantity)
			m.reached("overdraft used", line.Overdraft > 0 && m.n.drawn(c.doc.ID, product, false) > line.Quantity)
		}
	}
	m.countHoldings()
	for _, x := range m.n.openProjects() {
		m.reached("team shared", m.n.connections(x.Pool, x.Project) > 1)
	}
}

func (m *modelRun) countAccepted(was *fsm.View, body *fsmpb.Body, out *fsmpb.Outcome) {
	if put := body.GetPutPool(); put != nil {
		before, ok := was.PoolTable().Get(put.Pool.Name)
		m.reached("pool moved", ok && before.Contract != put.Pool.Contract)
		m.reached("pool replaced at its revision", put.Expected != 0)
	}
	ask, lease, ticket, done := body.GetCheckout(), out.GetLease().GetLease(), out.GetTicket().GetTicket(), out.GetExpired()
	m.reached("blocked as dormant", len(out.GetDormant().GetNames()) > 0)
	m.reached("blocked by the rule", len(done.GetDormant()) > 0)
	m.reached("seat back at a login", body.GetNoteLogin() != nil && out.Result != nil)
	m.reached("waits after a return",
		body.GetUnblockAccount() != nil && out.GetAccount().GetAccount().GetBlocked() == accounts.BlockedByLimit)
	m.reached("renamed by a sync", len(out.GetSynced().GetRenamed()) > 0)
	m.reached("borrow", lease.GetBorrow())
	m.reached("reserved seat taken", lease.GetReserved() > 0)
	m.reached("ticket for many seats", ask != nil && !ticket.GetOffered() && ticket.GetAsk().GetCount() > 1)
	m.reached("offer timed out", len(done.GetOffers()) > 0)
	m.reached("ticket timed out", len(done.GetTickets()) > 0)
	m.reached("lease timed out", len(done.GetLeases()) > 0)
	m.reached("line began or ended", len(done.GetLines()) > 0)
	m.reached("pool ended", done.GetPools() > 0)
	m.reached("contract ended", done.GetContracts() > 0)
	for _, l := range was.LeaseTable().Values() {
		m.reached("lingering seat offered", l.Lingering && ask == nil && done == nil && body.GetRevoke() == nil && body.GetBulk() == nil &&
			body.GetClaimOffer() == nil && out.GetPool() == nil && m.n.leaseWith(l.ID) == nil)
		m.reached("borrow timed out", l.Borrow && slices.Contains(done.GetLeases(), l.ID))
		m.reached("lingering seat taken again", lease != nil && l.Lingering && l.User == ask.GetUser() &&
			l.Pool == ask.GetPool() && m.n.leaseWith(l.ID) == nil)
	}
}

func (m *modelRun) countHoldings() {
	for _, x := range m.n.projects {
		m.reached("seat shared", x.Project == "" && x.Connections > 1)
		m.reached("second seat for more sessions", x.Number > 0)
	}
	for _, l := range m.n.leases {
		m.reached("shared seat lingers", l.Lingering && l.Seat != "")
		m.reached("idle seat spared", l.Overdue && !l.Warned)
		m.reached("warned for a ticket", l.Warned && !m.n.pool(l.Pool).IdleAlways)
	}
	m.reached("ticket invited", slices.ContainsFunc(m.n.tickets, (*fsmpb.TicketRecord).GetJoins))
	m.reached("idle seat taken", slices.ContainsFunc(m.n.endings, func(x *fsmpb.EndingRecord) bool { return x.Idle != 0 }))
}
