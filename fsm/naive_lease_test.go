package fsm_test

import (
	"bytes"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

func (n *naive) leaseWith(id uint64) *fsmpb.LeaseRecord {
	for _, l := range n.leases {
		if l.Id == id {
			return l
		}
	}
	return nil
}

func (n *naive) status(l *fsmpb.LeaseRecord) *fsmpb.LeaseStatus {
	shown := store.Clone(l)
	shown.Holder = nil
	end := l.EndsMs
	if !l.Borrow {
		end += n.pause
	}
	if l.Anchorage != nil {
		shown.Anchorage.Cause = 0
		return &fsmpb.LeaseStatus{Lease: shown, EndsMs: end}
	}
	return &fsmpb.LeaseStatus{Lease: shown, EndsMs: min(end, n.ends(n.pool(l.Pool))), IdleAfter: n.idleAfter(l)}
}

func (n *naive) leaseResult(l *fsmpb.LeaseRecord) *fsmpb.Outcome_Lease {
	return &fsmpb.Outcome_Lease{Lease: n.status(l)}
}

// live finds a lease that is in force. A lease is over once it or its pool has ended (K2).
func (n *naive) live(id uint64) (*fsmpb.LeaseRecord, *fsmpb.Refusal) {
	l := n.leaseWith(id)
	if id == 0 || id > n.leasesEver {
		return nil, refusals.New(refusals.LeaseNotFound, "lease", id)
	}
	if l == nil || l.Lingering || l.Anchorage != nil || n.over(n.pool(l.Pool)) ||
		l.Borrow && n.wall >= l.EndsMs || !l.Borrow && n.now() >= l.EndsMs {
		return nil, refusals.New(refusals.LeaseEnded, "lease", id)
	}
	return l, nil
}

// held finds a live lease and checks its handle (K6).
func (n *naive) held(id uint64, holder []byte) (*fsmpb.LeaseRecord, *fsmpb.Refusal) {
	l, refusal := n.live(id)
	if refusal == nil && !bytes.Equal(l.Holder, holder) {
		return nil, refusals.New(refusals.NotHolder, "lease", id)
	}
	if refusal.GetCode() == string(refusals.LeaseEnded) {
		refusal = n.whyEnded(id, holder)
	}
	return l, refusal
}

// renew implements K2. The TTL must be within the pool's current limits.
func (n *naive) renew(out *fsmpb.Outcome, cmd *fsmpb.Renew) {
	l, refusal := n.held(cmd.Lease, cmd.Holder)
	if refusal != nil {
		out.Refusal = refusal
		return
	}
	p, ttl := n.pool(l.Pool), cmd.Ttl
	switch {
	case l.Borrow:
		out.Refusal = refusals.New(refusals.BorrowNotRenewable, "lease", l.Id)
		return
	case ttl == 0:
		ttl = min(max(l.Ttl, p.TtlMin), p.TtlMax)
	case ttl < p.TtlMin || ttl > p.TtlMax:
		out.Refusal = refusals.New(refusals.TTLOutOfBounds, "pool", p.Name, "ttl", uint64(ttl), "min", uint64(p.TtlMin),
			"max", uint64(p.TtlMax))
		return
	}
	lasts := n.judgeIdleness(l, cmd.Idle, ttl)
	l.Ttl, l.EndsMs, l.Renewals = ttl, max(l.EndsMs, n.now()+int64(lasts)*1000), l.Renewals+1
	l.HeardMs = n.wall
	told := &fsmpb.LeaseRecord{Id: l.Id, Ttl: l.Ttl, Renewals: l.Renewals}
	if l.Warned {
		told.Warned, told.Idle, told.Ttl = true, l.Idle, uint32((l.EndsMs-n.now())/1000)
	}
	out.Result = &fsmpb.Outcome_Lease{Lease: &fsmpb.LeaseStatus{Lease: told, EndsMs: n.status(l).EndsMs, IdleAfter: n.idleAfter(l)}}
}

// checkIn implements K3.
func (n *naive) checkIn(out *fsmpb.Outcome, cmd *fsmpb.CheckIn) {
	l, refusal := n.held(cmd.Lease, cmd.Holder)
	switch {
	case refusal.GetCode() == string(refusals.LeaseEnded):
		endedResult(out, cmd.Lease, true)
		return
	case refusal != nil:
		out.Refusal = refusal
		return
	case l.Borrow:
		out.Refusal = refusals.New(refusals.BorrowTokenNeeded, "lease", l.Id)
		return
	}
	kept := n.seatStays(l)
	if l.Warned {
		n.noteEnding(l, l.Idle, "")
	}
	queue := slices.SortedFunc(slices.Values(n.waiting(l.Pool, "")), byTurn)
	starves := len(queue) > 0 && (n.wall-queue[0].SinceMs >= 3600_000 || queue[0].TurnMs < 0) // Q9, Q11
	if linger := n.pool(l.Pool).Linger; linger > 0 && !starves && l.Project == "" && !l.Warned && len(n.sessionsOf(l)) == 1 {
		l.Lingering, l.Holder, l.EndsMs = true, make([]byte, leases.HandleHashSize), n.now()+int64(linger)*1000
		l.HeardMs, l.Idle, l.Overdue = n.wall, 0, false
	} else {
		n.endLease(l)
	}
	endedResult(out, cmd.Lease, false)
	out.GetLeaseEnded().Kept = kept
}

func endedResult(out *fsmpb.Outcome, lease uint64, already bool) {
	out.Result = &fsmpb.Outcome_LeaseEnded{LeaseEnded: &fsmpb.LeaseEnded{Lease: lease, Already: already}}
}

// returnBorrow implements K4.
func (n *naive) returnBorrow(out *fsmpb.Outcome, o op) {
	if o.bad {
		out.Refusal = refusals.New(refusals.TokenInvalid, "reason", "unknown_key")
		return
	}
	l, refusal := n.live(o.token.Lease)
	if stored := n.leaseWith(o.token.Lease); refusal == nil || n.worksOffline(stored) {
		l = stored
		refusal = n.unreturnable(l)
	}
	switch {
	case refusal.GetCode() == string(refusals.LeaseEnded):
		endedResult(out, o.token.Lease, true)
	case refusal != nil:
		out.Refusal = refusal
	default:
		n.endLease(l)
		endedResult(out, l.Id, false)
	}
}

// revoke ends any lease that is still stored, without its handle (K6).
func (n *naive) revoke(out *fsmpb.Outcome, cmd *fsmpb.Revoke) {
	l := n.leaseWith(cmd.Lease)
	if l == nil {
		_, out.Refusal = n.live(cmd.Lease)
		return
	}
	out.Refusal = n.unreturnable(l)
	if out.Refusal != nil {
		return
	}
	endedResult(out, cmd.Lease, false)
	out.GetLeaseEnded().Kept = n.seatStays(l)
	n.noteEnding(l, 0, cmd.Reason)
	n.endLease(l)
}

// endLease removes a lease. The last connection returns its project's token (T1).
func (n *naive) endLease(l *fsmpb.LeaseRecord) {
	n.change(n.pool(l.Pool), l.Product, func() {
		n.leases = slices.DeleteFunc(n.leases, func(x *fsmpb.LeaseRecord) bool { return x == l })
		if l.Seat != "" {
			n.lastHolding(l).Connections--
		}
		n.projects = slices.DeleteFunc(n.projects, func(x *fsmpb.ProjectRecord) bool {
			return x.Project == "" && x.Connections == 0 || x.Project != "" && n.connections(x.Pool, x.Project) == 0
		})
	})
}

func (n *naive) project(pool, name string) *fsmpb.ProjectRecord {
	for _, x := range n.projects {
		if x.Pool == pool && x.Project == name {
			return x
		}
	}
	return nil
}

func (n *naive) connections(pool, project string) (count uint64) {
	for _, l := range n.leases {
		if l.Pool == pool && l.Project == project {
			count++
		}
	}
	return count
}

// convert implements T5.
func (n *naive) convert(out *fsmpb.Outcome, cmd *fsmpb.ConvertProject) {
	l, refusal := n.held(cmd.Lease, cmd.Holder)
	if refusal == nil && (l.Pool != cmd.Pool || l.Project == "" || l.Project != cmd.Project) {
		refusal = refusals.New(refusals.NotHolder, "lease", cmd.Lease)
	}
	if refusal != nil {
		out.Refusal = refusal
		return
	}
	x, p := n.project(cmd.Pool, cmd.Project), n.pool(cmd.Pool)
	if x.Product != cmd.Product {
		r := n.newRequest(&fsmpb.Checkout{
			Pool: cmd.Pool, Product: cmd.Product, User: l.User, Client: l.Client, Project: cmd.Project, Count: 1,
		})
		r.ask.Groups, r.ask.Ip, r.ask.VouchedGroups = l.Groups, l.Ip, l.VouchedGroups
		out.Refusal = n.convertible(r, x)
		if out.Refusal != nil {
			return
		}
		n.change(p, x.Product, func() {
			n.projects = slices.DeleteFunc(n.projects, func(y *fsmpb.ProjectRecord) bool { return y == x })
		})
		n.change(p, cmd.Product, func() {
			x.Product, x.Reservation = cmd.Product, r.lane
			n.projects = append(n.projects, x)
		})
		for _, other := range n.leases {
			if other.Pool == x.Pool && other.Project == x.Project {
				other.Product = cmd.Product
			}
		}
	}
	n.offerAll()
	out.Result = &fsmpb.Outcome_Project{Project: &fsmpb.ProjectStatus{Project: n.showProject(x)}}
}

func (n *naive) showProject(x *fsmpb.ProjectRecord) *fsmpb.ProjectRecord {
	shown := store.Clone(x)
	shown.Connections, shown.Reservation = n.connections(x.Pool, x.Project), ""
	return shown
}

func (n *naive) convertible(r *naiveRequest, x *fsmpb.ProjectRecord) *fsmpb.Refusal {
	if refusal := r.standing(false); refusal != nil {
		return refusal
	}
	facts := []any{"project", x.Project, "pool", x.Pool, "product", x.Product, "connections", n.connections(x.Pool, x.Project)}
	mono := r.model() == signed.Mono
	connections := n.connections(x.Pool, x.Project)
	for _, other := range n.elsewhere(r.ask) {
		connections += n.connections(other.Pool, x.Project)
	}
	switch {
	case mono == (n.openAs(x) == refusals.ProjectOpenAsMono):
		return refusals.New(n.openAs(x), facts...)
	case mono && connections > 1:
		return refusals.New(refusals.ProjectShared, "project", x.Project, "connections", connections)
	}
	projects := n.projects
	n.projects = slices.DeleteFunc(slices.Clone(projects), func(y *fsmpb.ProjectRecord) bool { return y == x })
	own := n.leases[slices.IndexFunc(n.leases, func(l *fsmpb.LeaseRecord) bool { return belongs(l, x) })]
	refusal := r.checkCount()
	if refusal == nil {
		refusal = n.limitRefusal(r.pool, r.ask, false, own, 0)
	}
	if refusal == nil {
		refusal = r.checkSeats()
	}
	used := n.used(x.Pool, r.ask.Product)
	n.projects = projects
	if ahead := n.waits(x.Pool, r.ask.Product) - n.wouldJoin(r); refusal == nil && ahead > 0 {
		return refusals.New(refusals.QueueAhead, "pool", x.Pool, "product", r.ask.Product, "asked", uint64(1), "used", used,
			"limit", r.pool.Size, "offered", n.offered(x.Pool, r.ask.Product), "ahead", ahead)
	}
	return refusal
}
