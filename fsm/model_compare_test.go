package fsm_test

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// same compares an outcome with the naive model's.
func (m *modelRun) same(o op, got, want *fsmpb.Outcome) {
	m.tb.Helper()
	CheckRefusalText(m.tb, got.Refusal)
	got, want = plainOutcome(got), plainOutcome(want)
	if got.Refusal != nil && len(want.Refusal.GetFacts()) == 0 {
		got.Refusal.Facts = nil
	}
	if !proto.Equal(got, want) {
		m.tb.Fatalf("wall %d, lease clock %d: %s\ncame to\n%s\ninstead of\n%s", m.n.wall, m.n.now(),
			prototext.Format(o.body), prototext.Format(got), prototext.Format(want))
	}
}

// plainOutcome clears the fields that the naive model does not set, and sorts unordered lists.
func plainOutcome(o *fsmpb.Outcome) *fsmpb.Outcome {
	o = store.Clone(o)
	o.Index, o.Term = 0, 0
	// The invariants check the seat changes against the states.
	o.Rules, o.SeatChanges, o.Risks, o.Ask, o.Before, o.After = 0, nil, nil, nil, nil, nil
	o.HostGroups = nil
	if o.Refusal != nil {
		o.Refusal.Hint = ""
		slices.SortFunc(o.Refusal.Facts, func(a, b *fsmpb.Fact) int { return strings.Compare(a.Name, b.Name) })
	}
	switch r := o.Result.(type) {
	case *fsmpb.Outcome_Settings:
		r.Settings = &fsmpb.Settings{RequestTtlSeconds: r.Settings.RequestTtlSeconds, RequestLimit: r.Settings.RequestLimit}
	case *fsmpb.Outcome_Lease:
		r.Lease.Lease.Reserved, r.Lease.Lease.Reservation = 0, "" // TestReservationsByBruteForce checks these
	case *fsmpb.Outcome_Project:
		r.Project.Project.Reserved, r.Project.Project.Reservation = 0, ""
	case *fsmpb.Outcome_Instance:
		r.Instance = plainInstance(accounts.InstanceStatusFromProto(r.Instance))
	case *fsmpb.Outcome_Account:
		a := r.Account.Account
		r.Account.Account = &fsmpb.AccountRecord{Name: a.Name, Area: a.Area, Blocked: a.Blocked}
	case *fsmpb.Outcome_Imported:
		r.Imported = &fsmpb.ImportDone{Rejected: r.Imported.Rejected}
	case *fsmpb.Outcome_Synced:
		r.Synced = &fsmpb.SyncDone{Results: r.Synced.Results, Missing: r.Synced.Missing}
	case *fsmpb.Outcome_Pool:
		r.Pool.Pool.ExactNames = false // the naive model has no names from before the upgrade
		slices.Sort(r.Pool.Leases)
		slices.Sort(r.Pool.Tickets)
		slices.Sort(r.Pool.Users)
	case *fsmpb.Outcome_Expired:
		slices.Sort(r.Expired.Leases)
		slices.Sort(r.Expired.Offers)
		slices.Sort(r.Expired.Tickets)
		slices.SortFunc(r.Expired.Activated, func(a, b *fsmpb.DormantAccounts) int {
			return cmp.Compare(a.Serial, b.Serial)
		})
	case *fsmpb.Outcome_Bulk:
		for i, item := range r.Bulk.Outcomes {
			r.Bulk.Outcomes[i] = plainOutcome(item)
		}
	}
	return o
}

func plainInstance(x accounts.InstanceStatus) *fsmpb.InstanceStatus {
	return &fsmpb.InstanceStatus{
		Instance: &fsmpb.InstanceRecord{
			Serial: x.Serial, Contract: x.Contract, Name: x.Name, Allocation: nonZero(x.Allocation.Map()),
			Active: nonZero(x.Active.Map()), Reports: x.KeepsOwnAccounts,
		},
		KeyRevision: x.KeyRevision, ExpiryMs: x.Expiry.UnixMilli(), GraceDays: x.GraceDays, Ended: x.Ended,
	}
}

// compareCommon compares the parts that all workloads share: clocks, requests and contracts.
func (m *modelRun) compareCommon(v *fsm.View) {
	if v.Clock() != (base.Clock{WallMs: m.n.wall, PauseMs: m.n.pause}) {
		m.tb.Fatalf("D2: the clock is %v instead of %d, %d", v.Clock(), m.n.wall, m.n.pause)
	}
	// All times in the past count as equal here.
	due, isDue := v.NextDue()
	if want := m.n.due(); isDue != (want != 0) || max(due, m.n.wall) != max(want, m.n.wall) {
		m.tb.Fatalf("D4: the next end is due at %d instead of %d", due, want)
	}
	if v.WriteCount() != len(m.n.writes) || v.RequestCount() != m.n.requests() {
		m.tb.Fatalf("E1: %d writes and %d requests are remembered instead of %d and %d", v.WriteCount(), v.RequestCount(),
			len(m.n.writes), m.n.requests())
	}
	Equal(m.tb, "number of contracts", len(v.Contracts("", 100)), len(m.n.contracts))
	for _, c := range m.n.contracts {
		m.compareContract(v, c)
	}
}

func (m *modelRun) compareContract(v *fsm.View, c *naiveContract) {
	status, _ := v.Contract(c.doc.ID)
	SameMessage(m.tb, "contract", status.Proto(), m.n.contractResult(c).Contract)
	sameList(m.tb, "users of contract "+c.doc.ID, nonZero(status.Users.Map()), nonZero(c.doc.Users))
	if status.Contract.Ended != c.ended {
		m.tb.Fatalf("D4: the end of contract %s is applied: %t instead of %t", c.doc.ID, status.Contract.Ended, c.ended)
	}
	for _, x := range v.Products(status.Contract) {
		promised, used := m.n.promised(c.doc.ID, x.Name), m.n.drawn(c.doc.ID, x.Name, false)
		over, overdrawn := promised-min(promised, x.Quantity), used-min(used, x.Quantity)
		if x.Promised != promised || x.Used != used || x.Overpromised != over || x.Overdrawn != overdrawn {
			m.tb.Fatalf("P1, C4: contract %s, product %s is %+v instead of %d, %d, %d, %d", c.doc.ID, x.Name, x,
				promised, used, over, overdrawn)
		}
	}
}

func (m *modelRun) compareInstances(v *fsm.View) {
	list := v.Instances("", 0, 1000)
	Equal(m.tb, "number of instances", len(list), len(m.n.instances))
	for at, i := range m.n.instances {
		SameMessage(m.tb, "instance", plainInstance(list[at]), m.n.instanceResult(i).Instance)
		sameList(m.tb, "I5: accounts that must go", list[at].Excess().Proto(), nonZero(i.excess()))
	}
}

func (m *modelRun) compareAccounts(v *fsm.View) {
	m.compareInstances(v)
	for serial := uint64(1); serial <= m.n.instancesEver; serial++ {
		list, refusal := v.Accounts(serial, "", 1000)
		i, gone := m.n.instance(serial)
		Equal(m.tb, "I3: refusal of the list", refusal.GetCode(), gone.GetCode())
		if i == nil {
			continue
		}
		var got []naiveAccount
		for _, a := range list {
			if known, _ := v.AccountByID(serial, a.DirectoryID()); known != a {
				m.tb.Fatalf("id %s is that of %+v, and not only of %s", a.DirectoryID(), known, a.Name)
			}
			got = append(got, naiveAccount{
				a.Name, a.Area, a.Blocked, a.BlockedSeq, a.Profile.GetDisplayName(), a.Profile.GetExternalId(),
				a.CreatedMs / base.DayMs, max(a.LastLoginDayMs, a.ActivatedMs) / base.DayMs, a.LastLoginDayMs != 0,
				a.Proto().Inactive,
			})
		}
		Equal(m.tb, "accounts", got, slices.SortedFunc(slices.Values(i.accounts), func(a, b naiveAccount) int {
			return compareFolded(a.name, b.name)
		}))
	}
	var notices []string
	for _, n := range v.Notices(0, 100_000) {
		notices = append(notices, fmt.Sprintf("%d %s %d/%d/%d", n.Serial, n.Area, n.Active, n.Allocation, n.Blocked))
	}
	Equal(m.tb, "A6: notices", notices, m.n.notices)
}

func (m *modelRun) compareSeats(v *fsm.View) {
	var list []*fsmpb.LeaseStatus
	lingering, waiting := 0, 0
	for _, l := range m.n.leases {
		list = append(list, m.n.status(l))
		if l.Lingering {
			lingering++
		}
	}
	listed := v.Leases(leases.LeaseFilter{Limit: 1000})
	for _, x := range listed {
		x.Lease.Reserved, x.Lease.Reservation = 0, ""
	}
	sameList(m.tb, "leases", listed, list)
	for _, l := range m.n.leases {
		if got := v.LeaseTable().Row(l.Id); !bytes.Equal(got.HandleHash[:], l.Holder) {
			m.tb.Fatalf("K6: lease %d has handle %x instead of %x", l.Id, got.HandleHash, l.Holder)
		}
	}
	Equal(m.tb, "number of pools", len(v.Pools("", "", 100)), len(m.n.pools))
	for _, p := range m.n.pools {
		m.comparePool(v, p)
	}
	for _, t := range m.n.tickets {
		if !t.Offered {
			waiting++
		}
	}
	Equal(m.tb, "numbers of leases, waiting tickets and projects",
		[]int{v.LeaseCount(), v.WaitingTicketCount(), v.ProjectCount()},
		[]int{len(list) - lingering, waiting, len(m.n.openProjects())})
	m.compareUsage()
}

func (m *modelRun) comparePool(v *fsm.View, p *naivePool) {
	got, _ := v.Pool(p.Name)
	record := got.Pool.Proto()
	record.ExactNames = false
	SameMessage(m.tb, "pool "+p.Name, record, m.n.poolRecord(p))
	SameMessage(m.tb, "use of pool "+p.Name, got.Use, m.n.poolUse(p))
	if got.Ends.UnixMilli() != m.n.ends(p) || got.HasEnded != m.n.over(p) {
		m.tb.Fatalf(
			"P3, C5: pool %s ends at %d (over: %t) instead of %d",
			p.Name,
			got.Ends.UnixMilli(),
			got.HasEnded,
			m.n.ends(p),
		)
	}
	var tickets []*fsmpb.TicketStatus
	for _, t := range m.n.tickets {
		if m.n.stands(t, p.Name) {
			status := m.n.statusIn(t, p)
			status.Ticket.Ask.Pool, tickets = p.Name, append(tickets, status)
		}
	}
	for i, x := range p.Products {
		free := got.Free[i]
		Equal(m.tb, "P9: free seats of "+p.Name+"/"+x.Name, free.Seats, m.n.free(p, x.Name))
		Equal(m.tb, "P7: idle reserved seats of "+p.Name+"/"+x.Name, free.Reserved, m.n.idle(p, x))
		Equal(m.tb, "P9: a reason is given", free.Why != "", free.Seats == 0)
		if u := got.Use; len(p.Products) == 1 && free.Reserved == 0 && free.Why != refusals.NoneQueue && free.Why != refusals.NoneInactive {
			capacity, _ := got.Capacities()
			Equal(m.tb, "P9: what the capacity of "+p.Name+" leaves", contracts.Excess(capacity.N, u.Used), free.Seats)
		}
	}
	sameList(m.tb, "tickets of pool "+p.Name, v.Tickets(p.Name, 0, 1000), tickets)
	var open, projects []*fsmpb.ProjectRecord
	for _, x := range v.Projects(p.Name, "", 100) {
		record := x.Proto()
		record.Reservation = ""
		open = append(open, record)
	}
	slices.SortFunc(m.n.projects, func(a, b *fsmpb.ProjectRecord) int { return bytes.Compare([]byte(a.Project), []byte(b.Project)) })
	for _, x := range m.n.projects {
		if x.Pool == p.Name && x.Project != "" {
			projects = append(projects, m.n.showProject(x))
		}
	}
	sameList(m.tb, "projects of pool "+p.Name, open, projects)
}

// compareUsage checks that every hour with a change has the right usage row. An extra row is
// allowed if it records no change.
func (m *modelRun) compareUsage() {
	rows := m.n.usage()
	oldest := m.n.wall/base.HourMs - int64(base.DefaultSettings.UsageHours)
	for _, got := range m.s.UsageTable.Values() {
		want := rows[got.Key()]
		delete(rows, got.Key())
		if want == nil && got.HighWater == got.Open && len(got.Denials) == 0 || got.Hour <= oldest {
			continue
		}
		if want == nil {
			m.tb.Fatalf("an hour of usage without a change: %+v", got)
		}
		SameMessage(m.tb, "usage", got.Record(new(fsmpb.UsageRecord)), want)
	}
	for _, row := range rows {
		if row.Hour > oldest {
			m.tb.Fatalf("an hour of usage is missing: %v", row)
		}
	}
}

func sameList[M proto.Message](t TB, what string, got, want []M) {
	t.Helper()
	same := len(got) == len(want)
	for i := 0; same && i < len(got); i++ {
		same = proto.Equal(got[i], want[i])
	}
	if !same {
		t.Fatalf("%s are\n%v\ninstead of\n%v", what, got, want)
	}
}
