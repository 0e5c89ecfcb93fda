package seats

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A lease's home node is a node through which the holder has checked out or renewed it. If a network partition isolates
// that node, it keeps extending the lease on its own. So the cluster must not free the seats until the node confirms
// that it has stopped, or until the partition grace period is over. A confirmation only removes the home node from the
// lease, which then ends like any other (rules S1 to S4).
//
// A lease has one record, an anchor, for each of its home nodes, the newest first. An anchor's EndsMs is the end of the
// lease as granted through that node, and UntilMs is the end of the partition grace period that follows. Both are on
// the lease clock, which is the wall clock minus Now.PauseMs.
//
// A lease is either running or withdrawn. A withdrawn lease has ended for its holder, for example by revocation, but
// keeps its seats until its home nodes confirm.

const (
	// MaxPartitionGrace is the longest partition grace period (ride_out) of a pool, in seconds.
	MaxPartitionGrace = 7 * 24 * 3600
	// maxHomeNodes is the maximum number of home nodes of one lease.
	maxHomeNodes = 5
)

// HomeNodeName returns the name under which leases record a home node. A node that replaces another has
// a new admission number, so it can't confirm for its predecessor.
func HomeNodeName(site, node string, admission uint64) string {
	if site == "" {
		site = node
	}
	return fmt.Sprintf("%s/%s#%d", site, node, admission)
}

// SplitHomeNodeName returns the parts of a HomeNodeName.
func SplitHomeNodeName(name string) (site, node, admission string) {
	site, node, _ = strings.Cut(name, "/")
	node, admission, _ = strings.Cut(node, "#")
	return site, node, admission
}

// keptUntilMs returns until when a lease keeps its seats if nothing else happens.
func (l *Lease) keptUntilMs() int64 {
	if l.HomeNodes == nil {
		return l.EndsMs
	}
	return l.latestEndMs()
}

// latestEndMs returns the latest time on the lease clock at which the holder may still use the seats. The lease
// must have HomeNodes.
func (l *Lease) latestEndMs() (ms int64) {
	// A withdrawn lease's own end matters only if the lease waits for its holder to check it in (rule V8).
	if !l.Withdrawn() || l.HomeNodes.AwaitsHolder {
		ms = l.EndsMs
	}
	for _, anchor := range l.HomeNodes.Anchors {
		ms = max(ms, anchor.UntilMs)
	}
	return ms
}

// findHomeNode returns the lease's anchor at a node, or nil if that is not one of its home nodes.
func (l *Lease) findHomeNode(node string) *fsmpb.Anchor {
	atNode := func(a *fsmpb.Anchor) bool { return a.Node == node }
	return lists.First(lists.Where(slices.Values(l.HomeNodes.GetAnchors()), atNode))
}

// addHomeNode makes the node that received the current request a home node of a lease that is not stored yet (rule
// S1), and reports whether it did. Former home nodes stay, because the holder may never get this response.
func (s *State) addHomeNode(p *Pool, l *Lease) bool {
	node := s.Command.GetAnchor()
	if node == "" {
		return false // the request asked for no home node
	}
	if l.Idleness().Warned {
		return false // the lease has been idle for too long, and is no longer extended
	}
	newest := &fsmpb.Anchor{
		Node:    strings.Clone(node),
		EndsMs:  l.EndsMs,
		UntilMs: l.EndsMs + int64(p.RideOut)*1000, // RideOut is the partition grace period in seconds
		Away:    s.Command.Away,                   // the holder is at another site than the node
	}
	anchors := []*fsmpb.Anchor{newest}
	for _, anchor := range l.HomeNodes.GetAnchors() {
		if anchor.Node == node {
			// newest replaces this anchor, but must not end sooner. If the pool's partition grace period was shortened,
			// the node may not know yet.
			newest.UntilMs = max(newest.UntilMs, anchor.UntilMs)
		} else if anchor.UntilMs > s.Now.LeaseMs() {
			anchors = append(anchors, anchor)
		}
	}
	if len(anchors) > maxHomeNodes {
		return false
	}
	l.HomeNodes = &fsmpb.Anchorage{Anchors: anchors}
	return true
}

// dropHomeNodes removes the anchors for which drops returns true, and returns the updated lease.
func (s *State) dropHomeNodes(l *Lease, drops func(*fsmpb.Anchor) bool) *Lease {
	next := store.Edit(l)
	next.HomeNodes = store.Clone(l.HomeNodes)
	next.HomeNodes.Anchors = slices.DeleteFunc(next.HomeNodes.Anchors, drops)
	if len(next.HomeNodes.Anchors) == 0 && !l.Withdrawn() {
		next.HomeNodes = nil // a withdrawn lease keeps the field, because it also records the withdrawal
	}
	s.ReplaceLease(l, next)
	return next
}

// DropAllHomeNodes removes all home nodes from the leases of a backup or a recovered state. The nodes may be lost or
// belong to another cluster, and what they have confirmed since is unknown.
func (s *State) DropAllHomeNodes() {
	for _, k := range s.leasesByHomeNode.Keys.Items() {
		if l, _ := s.LeaseTable.Get(k.id); l.HomeNodes != nil {
			s.dropHomeNodes(l, func(*fsmpb.Anchor) bool { return true })
		}
	}
}

// homeNodeStatus describes the current home node of a lease, or returns nil if it has none. The lease must have
// HomeNodes.
func (t *Tables) homeNodeStatus(p *Pool, l *Lease) *fsmpb.AnchorStatus {
	if len(l.HomeNodes.Anchors) == 0 {
		return nil
	}
	untilWallMs := l.latestEndMs() + t.Now.PauseMs
	if !l.Withdrawn() {
		// The lease can't outlast its pool or its contracts.
		untilWallMs = min(untilWallMs, t.heldUntilMs(p, t.chargeOf(p, l)))
	}
	keptOnlyByHomeNodes := l.Withdrawn() || t.Now.LeaseMs() >= l.EndsMs
	return &fsmpb.AnchorStatus{
		Node:    l.HomeNodes.Anchors[0].Node,
		UntilMs: untilWallMs,
		ClockMs: t.Now.LeaseMs(),
		Riding:  keptOnlyByHomeNodes,
	}
}

// A lease's home node can keep extending the lease during a network partition, so the seats stay taken until that node
// confirms that it has stopped. One confirmation covers two sets of the node's leases: those that were withdrawn (for
// example, revoked) up to a log index, and the other, running leases that end by a certain time. The index
// leasesByHomeNode finds both sets.
//
// A lease records each of its home nodes in an Anchor. Times are on the lease clock, by which leases expire.

// ApplyConfirmation removes a home node from the leases that it has stopped extending (rule S3). One call handles
// at most base.ExpireLimit leases.
func (s *State) ApplyConfirmation(c *fsmpb.Confirmation) {
	lastIndex := min(c.Index, s.LastIndex)
	lastEndMs := c.EndedMs
	if !c.Left {
		// Only a node that has left the cluster can confirm leases that end in the future.
		lastEndMs = min(lastEndMs, s.Now.LeaseMs())
	}
	keys := s.appendHomeNodeKeysUpTo(nil, withdrawnHomeNodeKey(c.Node, lastIndex))
	keys = s.appendHomeNodeKeysUpTo(keys, runningHomeNodeKey(c.Node, lastEndMs))
	for _, k := range keys {
		l, _ := s.LeaseTable.Get(k.id)
		s.dropHomeNodes(l, func(a *fsmpb.Anchor) bool { return a.Node == c.Node })
	}
}

// homeNodeKey orders each home node's leases as the node confirms them: first the withdrawn leases, then the running
// ones.
type homeNodeKey struct {
	node    string
	running bool
	// position is how far a confirmation must reach to cover the lease. Nodes confirm running leases up to a time, and
	// withdrawn leases up to a log index. Use runningHomeNodeKey or withdrawnHomeNodeKey to set it.
	position int64
	id       uint64
}

// runningHomeNodeKey returns the lowest key of a node's running leases that end at endsMs.
func runningHomeNodeKey(node string, endsMs int64) homeNodeKey {
	return homeNodeKey{node: node, running: true, position: endsMs}
}

// withdrawnHomeNodeKey returns the lowest key of a node's leases that were withdrawn at a log index.
func withdrawnHomeNodeKey(node string, logIndex uint64) homeNodeKey {
	return homeNodeKey{node: node, position: int64(logIndex)} //nolint:gosec // G115: a log index is far below 2^63
}

func (a homeNodeKey) less(b homeNodeKey) bool {
	switch {
	case a.node != b.node:
		return a.node < b.node
	case a.running != b.running:
		return !a.running // withdrawn leases come first
	case a.position != b.position:
		return a.position < b.position
	}
	return a.id < b.id
}

// indexHomeNodes adds a lease to the index of each of its home nodes, or removes it, depending on d.
func (t *Tables) indexHomeNodes(d store.Direction, l *Lease) {
	for _, anchor := range l.HomeNodes.Anchors {
		k := runningHomeNodeKey(anchor.Node, anchor.EndsMs)
		if l.Withdrawn() {
			logIndex := l.HomeNodes.Withdrawn
			k = withdrawnHomeNodeKey(anchor.Node, logIndex)
		}
		k.id = l.ID
		store.UpdateIndex(&t.leasesByHomeNode, d, k)
	}
}

// appendHomeNodeKeysUpTo appends the keys that have the same node and running flag as last, up to and including
// last.position. It stops when the list has base.ExpireLimit keys.
func (t *Tables) appendHomeNodeKeysUpTo(keys []homeNodeKey, last homeNodeKey) []homeNodeKey {
	first := homeNodeKey{node: last.node, running: last.running, position: math.MinInt64}
	inRange := func(k homeNodeKey) bool {
		return k.node == last.node && k.running == last.running && k.position <= last.position
	}
	room := base.ExpireLimit - len(keys)
	return append(keys, lists.UpTo(room, store.KeysWhile(t.leasesByHomeNode, first, inRange))...)
}

// firstHomeNodeKeys yields the first key of each home node, which is the one that is due first.
func (t *Tables) firstHomeNodeKeys(yield func(homeNodeKey) bool) {
	k, ok := t.leasesByHomeNode.FirstFrom(homeNodeKey{})
	for ok && yield(k) {
		// Skip to the next node: appending a zero byte gives the lowest name after k.node.
		k, ok = t.leasesByHomeNode.FirstFrom(homeNodeKey{node: k.node + "\x00"})
	}
}

// DueHomeNodes returns the home nodes that have something to confirm: a withdrawn lease, or a lease that has ended by
// nowMs on the lease clock.
func (t *Tables) DueHomeNodes(nowMs int64) (nodes []string) {
	for k := range t.firstHomeNodeKeys {
		if !k.running || k.position <= nowMs {
			nodes = append(nodes, k.node)
		}
	}
	return nodes
}

// ConfirmationHasEffect reports whether a confirmation would remove its node from any lease.
func (t *Tables) ConfirmationHasEffect(c *fsmpb.Confirmation) bool {
	k, ok := t.leasesByHomeNode.FirstFrom(homeNodeKey{node: c.Node})
	hasWithdrawn := ok && k.node == c.Node && !k.running
	if hasWithdrawn && uint64(k.position) <= c.Index { //nolint:gosec // G115: it is a log index
		return true
	}
	return t.homeNodeLeaseEndsBetween(c.Node, math.MinInt64, c.EndedMs)
}

// HomeNodeLeaseExpires reports whether a lease of a home node ends after the state's current time, but no later than
// untilMs on the lease clock. The state's time advances only with log entries, so the status of such a lease stays out
// of date until the next entry.
func (t *Tables) HomeNodeLeaseExpires(node string, untilMs int64) bool {
	return t.homeNodeLeaseEndsBetween(node, t.Now.LeaseMs()+1, untilMs)
}

// homeNodeLeaseEndsBetween reports whether a running lease of a home node ends between two times, inclusive.
func (t *Tables) homeNodeLeaseEndsBetween(node string, fromMs, toMs int64) bool {
	k, ok := t.leasesByHomeNode.FirstFrom(runningHomeNodeKey(node, fromMs))
	return ok && k.node == node && k.position <= toMs
}

// This part keeps a program running while a network partition isolates its site. Beforehand, the program has asked the
// node that receives its requests to be a home node of its lease. A home node that can't commit a renewal answers it
// alone, from its last copy of the state (the view). Such an answer is an extension.
//
// A program can switch nodes, so a lease can have several home nodes, each with a record of type Anchor. For example,
// in a pool with a partition grace period (RideOut) of one hour:
//
//	anchor.EndsMs   10:00  the committed end: the lease's end after the last committed request through this node
//	anchor.UntilMs  11:00  the end of the grace period, until which this node may extend the lease
//	Lease.EndsMs    10:00  the lease's end in the cluster; renewals through other nodes move it too
//
// The other nodes can't see extensions, so they keep the seat taken until 11:00, even if the program has crashed. To
// free the seat sooner, a home node that can reach the cluster "confirms" 10:00. It thereby promises that leases with a
// committed end up to 10:00 have no running extension, and will get none (rule S3).

// maxExtensionSeconds is the maximum length in seconds of an extension that goes beyond the lease's committed end. It
// is short because the home node can't confirm that end, or any later one, until the extension has expired.
const maxExtensionSeconds = 300

// DriftParts is a home node's allowance for clocks that run at different speeds: one part in DriftParts.
const DriftParts = 200

// ExtensionInput is the input to Extend: what the home node knows about itself and about the time.
type ExtensionInput struct {
	// Node is the home node's HomeNodeName, and ConfirmedEndMs the latest lease end that it has confirmed.
	Node           string
	ConfirmedEndMs int64
	// LeaseMs and WallMs are the latest times that the cluster's lease clock and wall clock can show now. The lease
	// clock stands still while the cluster has no leader.
	LeaseMs, WallMs int64
}

// Extend answers a renewal at an isolated home node, and changes nothing (rule S2). The outcome is one of these:
//
//   - nil, if the node may not extend the lease.
//   - A refusal, if the view shows that the holder has lost the lease, or that the TTL is not allowed.
//   - The extended lease. Only then is committedEndMs set.
//
// In the example, a renewal at 10:20 extends the lease until 10:25 at most. That is beyond the committed end, so the
// caller must not confirm 10:00 before the extension has expired. The cluster may also have revoked the lease
// meanwhile. A node confirms revocations by their log index, so for just as long it must confirm no index beyond the
// view's.
func (t *Tables) Extend(cmd *fsmpb.Renew, home ExtensionInput) (o *fsmpb.Outcome, committedEndMs int64) {
	l, refusal := t.leaseOfProgram(cmd.Lease, cmd.Holder, cmd.Resumption)
	if refusal != nil {
		if refusals.Code(refusal.Code) == refusals.LeaseNotFound {
			return nil, 0 // the lease may be newer than the view
		}
		return &fsmpb.Outcome{Refusal: refusal}, 0
	}
	p := t.PoolByID(l.PoolID)
	if t.mustEndForBlock(p, l) {
		return &fsmpb.Outcome{Refusal: BlockedLeaseRefusal(l.ID)}, 0
	}
	anchor := l.findHomeNode(home.Node) // the lease's record of this home node
	if anchor == nil {
		return nil, 0
	}
	endIsConfirmed := anchor.EndsMs <= home.ConfirmedEndMs
	hasGracePeriod := p.RideOut != 0
	// The cluster has stopped renewing the lease because nobody uses the program, and that is still so.
	stillIdle := l.Idleness().Warned && cmd.Idle != 0
	if endIsConfirmed || !hasGracePeriod || stillIdle {
		return nil, 0
	}
	if t.CustomerRefusal(p.Contract) != nil {
		return nil, 0 // the customer is suspended or removed
	}
	ttl, refusal := renewalTTL(p, l, cmd.Ttl)
	if refusal != nil {
		return &fsmpb.Outcome{Refusal: refusal}, 0
	}
	secondsLeft := t.secondsLeftToExtend(p, l, anchor, home)
	if secondsLeft < 1 {
		return nil, 0
	}
	graceSeconds := uint32(min(secondsLeft, math.MaxUint32))
	ttl = min(ttl, graceSeconds, longestExtensionTTL(anchor, home))
	status := &fsmpb.LeaseStatus{
		// An extension isn't counted as a renewal. The client compares the counts of successive responses, and takes 0
		// for "no count yet", so show at least 1.
		Lease:     &fsmpb.LeaseRecord{Id: l.ID, Ttl: ttl, Renewals: max(l.Renewals, 1)},
		IdleAfter: t.idleAfter(p, l.Product),
		// Tell the client that the node is isolated (Riding), and for how long it can keep extending (RideFor).
		Anchor: &fsmpb.AnchorStatus{Node: home.Node, Riding: true, RideFor: graceSeconds},
	}
	return &fsmpb.Outcome{Result: &fsmpb.Outcome_Lease{Lease: status}}, anchor.EndsMs
}

// secondsLeftToExtend returns for how long a home node can keep extending a lease: in the example, just under 40
// minutes at 10:20. It is less if the pool ends sooner, or a contract that supplies the lease's seats (chargeOf). The
// grace period is on the lease clock, and the pool's end is on the wall clock.
func (t *Tables) secondsLeftToExtend(p *Pool, l *Lease, anchor *fsmpb.Anchor, home ExtensionInput) int64 {
	// UntilMs is the end of the grace period as recorded in the lease. The pool's setting may be shorter by now.
	graceEndMs := min(anchor.UntilMs, anchor.EndsMs+int64(p.RideOut)*1000)
	poolEndMs := t.heldUntilMs(p, t.chargeOf(p, l))
	secondsLeft := secondsLessDrift(min(graceEndMs-home.LeaseMs, poolEndMs-home.WallMs))
	return secondsLeft
}

// longestExtensionTTL returns the most seconds that one extension may last: maxExtensionSeconds, or the time until the
// lease's committed end if that is longer.
func longestExtensionTTL(anchor *fsmpb.Anchor, home ExtensionInput) uint32 {
	untilCommittedEnd := secondsLessDrift(anchor.EndsMs - home.LeaseMs)
	longest := max(untilCommittedEnd, maxExtensionSeconds)
	return uint32(min(longest, base.MaxTTL))
}

// secondsLessDrift converts a duration to whole seconds, after taking off the allowance for clock drift.
func secondsLessDrift(ms int64) int64 {
	return ms * DriftParts / (DriftParts + 1) / 1000
}

// MayExtendInPartition reports whether a home node might extend a lease during a partition. It also returns true for a
// lease that the view doesn't know yet.
func (t *Tables) MayExtendInPartition(id uint64) bool {
	l, ok := t.LeaseTable.Get(id)
	hasHomeNode := ok && l.HomeNodes != nil
	newerThanView := id > t.Counters.LastLease
	return hasHomeNode || newerThanView
}

// LeaseOutlasts reports whether an extension no longer matters, because its lease has since been renewed until the
// extension's end on the lease clock, or is gone.
func (t *Tables) LeaseOutlasts(id uint64, extensionEndMs int64) bool {
	l, ok := t.LeaseTable.Get(id)
	if !ok {
		return id <= t.Counters.LastLease // a higher id is not gone, but newer than the view
	}
	return l.EndsMs >= extensionEndMs
}

// LocalStart is a request to start a program during a network partition. An isolated node can't grant new seats, but it
// can serve the checkout (Ask) by extending a lease that the cluster has already granted (rule S7).
type LocalStart struct {
	Ask *fsmpb.Checkout
	// Origin is a command that only carries what the node has observed about the caller, such as their network
	// address. A pool's access rules can depend on that (rule W1). It may be nil.
	Origin *fsmpb.Command
	// Lease is the lease to use, and Holder is the hash of the secret handle that proves its ownership.
	Lease  uint64
	Holder []byte
	// Extend renews the lease at this node alone, and returns nil if it can't (rule S2). It is called only if all
	// checks have passed.
	Extend func(*fsmpb.Renew) *fsmpb.Outcome
}

// StartLocally serves a checkout by extending an existing lease. The outcome has that lease, or a denial if the pool's
// rules exclude the request. It is nil if the lease can't serve the request. StartLocally changes the state, so call it
// only on a private copy (see View.Fork).
func (s *State) StartLocally(start LocalStart) *fsmpb.Outcome {
	ask, err := normaliseCheckout(start.Ask)
	if err != nil {
		return nil
	}
	l, refusal := s.leaseOfHolder(start.Lease, start.Holder)
	if refusal != nil {
		return nil // the lease has ended, or the handle is wrong
	}
	s.Command = start.Origin // AddObservedOrigin copies the observations from s.Command into the request
	s.AddObservedOrigin(ask)
	p := s.PoolByID(l.PoolID)
	if ask.Choice != nil && s.choiceIncludes(ask.Choice, p) {
		// The request leaves the choice of a pool to licet, so choose the lease's pool.
		ask.Pool = p.Name
		ask.Choice = nil
	}
	r := &Request{Tables: s.Tables, Ask: ask}
	if !p.hasSeatsFor(l, ask) || r.isForOtherHolder(l) {
		return nil // the lease has other seats, or belongs to another person or host
	}
	// The lease already has its seats, so none need to be free. Check only that the pool is open, and that the request
	// would be allowed to wait in its queue.
	if refusal := cmp.Or(r.resolveOpenPool(), r.Decide(phaseQueue)); refusal != nil {
		return &fsmpb.Outcome{Refusal: refusal}
	}
	if !s.chargeAllows(p, s.occupantOf(l).held, ask) {
		return nil // the seats are charged to a contract that would not grant this request
	}
	extended := start.Extend(&fsmpb.Renew{Lease: l.ID, Holder: start.Holder, Ttl: ask.Ttl}).GetLease()
	if extended == nil {
		return nil
	}
	return r.localResult(l, extended)
}

// hasSeatsFor reports whether a lease of the pool has exactly the seats of a request that can start without a quorum.
func (p *Pool) hasSeatsFor(l *Lease, ask *fsmpb.Checkout) bool {
	// Borrows, project tokens and monitored pools never start locally.
	if ask.BorrowDays > 0 || ask.Project != "" || l.Project != "" || p.Monitoring != nil {
		return false
	}
	sameSeats := ask.Pool == p.Name && ask.Product == l.Product && ask.Count == l.Count()
	// If the seats are shared resources, such as test rigs, they must also be the requested ones, and still in service.
	return sameSeats && p.resourcesStillSuit(l, ask)
}

// localResult describes an extended lease as if it had just been granted for the request.
func (r *Request) localResult(l *Lease, extended *fsmpb.LeaseStatus) *fsmpb.Outcome {
	o := &fsmpb.Outcome{Result: r.grantResult(l)}
	status := o.GetLease()
	// The times and the status of the lease's home node (Anchor) come from the extension.
	status.EndsMs = extended.EndsMs
	status.Anchor = extended.Anchor
	record := status.Lease
	record.Ttl = extended.Lease.Ttl
	// The lease now serves a program that has just started, and so has neither been idle nor been warned about that.
	record.User = r.Ask.User
	record.Client = r.Ask.Client
	record.Job = r.Ask.Job
	record.Idle = 0
	record.Warned = false
	return o
}
