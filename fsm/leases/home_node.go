package leases

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// An isolated home node keeps extending its leases on its own, from its last copy of the state (the view). A program
// can switch nodes, so a lease has an anchor for each of its home nodes, the newest first. With a partition grace
// period (RideOut) of one hour, the times on the lease clock could be:
//
//	anchor.EndsMs   10:00  the committed end: the lease's end after the last committed request through this node
//	anchor.UntilMs  11:00  the end of the grace period, until which this node may extend the lease
//	Lease.EndsMs    10:00  the lease's end in the cluster; renewals through other nodes move it too
//
// The other nodes can't see extensions, so they keep the seat taken until 11:00, even if the program has crashed. To
// free it sooner, the home node confirms 10:00: it promises that leases with a committed end up to then have no running
// extension, and will get none. It confirms withdrawn leases by their log index instead. A confirmation only removes
// the home node from the lease, which then ends like any other (rules S1 to S4).

// MaxHomeNodes is how many home nodes one lease can have.
const MaxHomeNodes = 5

// HomeNodeName names a home node in leases. The admission number keeps a node from confirming for its predecessor.
func HomeNodeName(site, node string, admission uint64) string {
	return fmt.Sprintf("%s/%s#%d", cmp.Or(site, node), node, admission)
}

// SplitHomeNodeName returns the parts of a HomeNodeName.
func SplitHomeNodeName(name string) (site, node, admission string) {
	site, node, _ = strings.Cut(name, "/")
	node, admission, _ = strings.Cut(node, "#")
	return site, node, admission
}

// KeptUntilMs returns until when on the lease clock a lease keeps its seats, because its holder may still use them.
func (l *Lease) KeptUntilMs() (ms int64) {
	// A withdrawn lease's own end matters only if the lease waits for its holder to check it in (rule V8).
	if !l.Withdrawn() || l.HomeNodes.AwaitsHolder {
		ms = l.EndsMs
	}
	for _, anchor := range l.HomeNodes.GetAnchors() {
		ms = max(ms, anchor.UntilMs)
	}
	return ms
}

// AddHomeNode makes the node that received the current request a home node of a lease that is not stored yet (rule
// S1), and reports whether it did. Former home nodes stay, because the holder may never get this response.
func (s *State) AddHomeNode(p *pools.Pool, l *Lease) bool {
	node := s.Command.GetAnchor()
	if node == "" || l.Idleness().Warned {
		return false // the request asked for no home node, or the lease is no longer extended
	}
	newest := &fsmpb.Anchor{
		Node: strings.Clone(node), EndsMs: l.EndsMs, UntilMs: l.EndsMs + int64(p.RideOut)*1000, Away: s.Command.Away,
	}
	anchors := []*fsmpb.Anchor{newest}
	for _, anchor := range l.HomeNodes.GetAnchors() {
		if anchor.Node == node {
			// If the pool's partition grace period was shortened, the node may not know yet.
			newest.UntilMs = max(newest.UntilMs, anchor.UntilMs)
		} else if anchor.UntilMs > s.Now.LeaseMs() {
			anchors = append(anchors, anchor)
		}
	}
	if len(anchors) > MaxHomeNodes {
		return false
	}
	l.HomeNodes = &fsmpb.Anchorage{Anchors: anchors}
	return true
}

// WithoutHomeNode returns a copy of a lease that lacks one of its home nodes, or all of them for "".
func (l *Lease) WithoutHomeNode(node string) *Lease {
	drops := func(a *fsmpb.Anchor) bool { return node == "" || a.Node == node }
	next := store.Edit(l)
	next.HomeNodes = store.Clone(l.HomeNodes)
	next.HomeNodes.Anchors = slices.DeleteFunc(next.HomeNodes.Anchors, drops)
	if len(next.HomeNodes.Anchors) == 0 && !l.Withdrawn() {
		next.HomeNodes = nil // a withdrawn lease keeps the field, because it also records the withdrawal
	}
	return next
}

// HomeNodeStatus describes the current home node of a lease with HomeNodes, or returns nil if none is left.
func (t *Tables) HomeNodeStatus(p *pools.Pool, l *Lease) *fsmpb.AnchorStatus {
	if len(l.HomeNodes.Anchors) == 0 {
		return nil
	}
	untilWallMs := l.KeptUntilMs() + t.Now.PauseMs
	if !l.Withdrawn() {
		untilWallMs = min(untilWallMs, t.usableUntilMs(p, l))
	}
	return &fsmpb.AnchorStatus{
		Node: l.HomeNodes.Anchors[0].Node, UntilMs: untilWallMs, ClockMs: t.Now.LeaseMs(),
		Riding: l.Withdrawn() || t.Now.LeaseMs() >= l.EndsMs, // only the home nodes keep the seats taken
	}
}

// ConfirmedLeases returns the ids of up to base.ExpireLimit leases that a home node has stopped extending (rule S3).
func (t *Tables) ConfirmedLeases(c *fsmpb.Confirmation) []uint64 {
	lastEndMs := c.EndedMs
	if !c.Left { // only a node that has left the cluster can confirm leases that end in the future
		lastEndMs = min(lastEndMs, t.Now.LeaseMs())
	}
	keys := t.homeNodeKeysUpTo(withdrawnHomeNodeKey(c.Node, min(c.Index, t.LastIndex)), base.ExpireLimit)
	keys = append(keys, t.homeNodeKeysUpTo(runningHomeNodeKey(c.Node, lastEndMs), base.ExpireLimit-len(keys))...)
	return lists.Map(keys, func(k homeNodeKey) uint64 { return k.id })
}

// homeNodeKey orders each home node's leases as the node confirms them: the withdrawn ones first.
type homeNodeKey struct {
	node    string
	running bool
	// position is how far a confirmation must reach to cover the lease: a time if it is running, or else a log index.
	position int64
	id       uint64
}

func runningHomeNodeKey(node string, endsMs int64) homeNodeKey {
	return homeNodeKey{node: node, running: true, position: endsMs}
}

func withdrawnHomeNodeKey(node string, logIndex uint64) homeNodeKey {
	return homeNodeKey{node: node, position: int64(logIndex)} //nolint:gosec // G115: a log index is far below 2^63
}

func (a homeNodeKey) less(b homeNodeKey) bool {
	switch {
	case a.node != b.node:
		return a.node < b.node
	case a.running != b.running:
		return !a.running
	case a.position != b.position:
		return a.position < b.position
	}
	return a.id < b.id
}

// homeNodeKeysUpTo returns up to limit keys of the same node and kind as last, up to and including its position.
func (t *Tables) homeNodeKeysUpTo(last homeNodeKey, limit int) []homeNodeKey {
	first := homeNodeKey{node: last.node, running: last.running, position: math.MinInt64}
	return lists.UpTo(limit, store.KeysWhile(t.leasesByHomeNode, first, func(k homeNodeKey) bool {
		return k.node == last.node && k.running == last.running && k.position <= last.position
	}))
}

// firstHomeNodeKeys yields the first key of each home node, which is the one that is due first.
func (t *Tables) firstHomeNodeKeys(yield func(homeNodeKey) bool) {
	k, ok := store.FirstFrom(t.leasesByHomeNode, homeNodeKey{})
	for ok && yield(k) {
		k, ok = store.FirstFrom(t.leasesByHomeNode, homeNodeKey{node: k.node + "\x00"}) // the lowest name after k.node
	}
}

// DueHomeNodes returns the home nodes that have a lease to confirm at nowMs on the lease clock.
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
	k, ok := store.FirstFrom(t.leasesByHomeNode, homeNodeKey{node: c.Node})
	withdrawn := ok && k.node == c.Node && !k.running && uint64(k.position) <= c.Index //nolint:gosec // G115: an index
	return withdrawn || t.homeNodeLeaseEndsBetween(c.Node, math.MinInt64, c.EndedMs)
}

// HomeNodeLeaseExpires reports whether a lease of a home node ends between the state's time and untilMs on the lease
// clock. The state's time advances only with log entries, so the status of such a lease is out of date until the next.
func (t *Tables) HomeNodeLeaseExpires(node string, untilMs int64) bool {
	return t.homeNodeLeaseEndsBetween(node, t.Now.LeaseMs()+1, untilMs)
}

func (t *Tables) homeNodeLeaseEndsBetween(node string, fromMs, toMs int64) bool {
	k, ok := store.FirstFrom(t.leasesByHomeNode, runningHomeNodeKey(node, fromMs))
	return ok && k.node == node && k.position <= toMs
}

// MaxExtensionSeconds limits an extension beyond the lease's committed end. It is short because the home node can't
// confirm that end, or any later one, until the extension has expired.
const MaxExtensionSeconds = 300

// DriftParts is a home node's allowance for clocks that run at different speeds: one part in DriftParts.
const DriftParts = 200

// ExtensionInput is the input to Extend: what the home node knows about itself and about the time.
type ExtensionInput struct {
	Node           string // its HomeNodeName
	ConfirmedEndMs int64  // the latest lease end that it has confirmed
	// LeaseMs and WallMs are the latest times that the cluster's lease clock and wall clock can show now.
	LeaseMs, WallMs int64
}

// Extend answers a renewal at an isolated home node, and changes nothing (rule S2). The outcome is nil if the node may
// not extend the lease, and a refusal if the holder has lost it or the TTL is not allowed. Only an extension sets
// committedEndMs.
//
// In the example at the top, a renewal at 10:20 extends the lease until 10:25 at most. Until then, the caller must not
// confirm 10:00, nor any log index beyond the view's, because the cluster may have revoked the lease meanwhile.
func (t *Tables) Extend(cmd *fsmpb.Renew, home ExtensionInput) (o *fsmpb.Outcome, committedEndMs int64) {
	l, refusal := t.LeaseOfProgram(cmd.Lease, cmd.Holder, cmd.Resumption)
	if refusal.GetCode() == string(refusals.LeaseNotFound) {
		return nil, 0 // the lease may be newer than the view
	}
	if refusal != nil {
		return &fsmpb.Outcome{Refusal: refusal}, 0
	}
	p := t.PoolByID(l.PoolID)
	if t.MustEndForBlock(p, l, home.WallMs) {
		return &fsmpb.Outcome{Refusal: BlockedLeaseRefusal(l.ID)}, 0
	}
	atHome := func(a *fsmpb.Anchor) bool { return a.Node == home.Node }
	anchor := lists.First(lists.Where(slices.Values(l.HomeNodes.GetAnchors()), atHome))
	if anchor == nil || anchor.EndsMs <= home.ConfirmedEndMs || p.RideOut == 0 {
		return nil, 0
	}
	if l.Idleness().Warned && cmd.Idle != 0 || t.CustomerRefusal(p.Contract) != nil {
		return nil, 0
	}
	ttl, refusal := RenewalTTL(p, l, cmd.Ttl)
	if refusal != nil {
		return &fsmpb.Outcome{Refusal: refusal}, 0
	}
	graceEndMs := min(anchor.UntilMs, anchor.EndsMs+int64(p.RideOut)*1000) // the setting may be shorter by now
	usableUntilMs := t.usableUntilMs(p, l)
	secondsLeft := secondsLessDrift(min(graceEndMs-home.LeaseMs, usableUntilMs-home.WallMs))
	if secondsLeft < 1 {
		return nil, 0
	}
	graceSeconds := uint32(min(secondsLeft, math.MaxUint32))
	longestSeconds := max(secondsLessDrift(anchor.EndsMs-home.LeaseMs), MaxExtensionSeconds)
	ttl = min(ttl, graceSeconds, uint32(min(longestSeconds, base.MaxTTL)))
	status := &fsmpb.LeaseStatus{
		// An extension isn't counted as a renewal, but the client takes 0 for "no count yet".
		Lease:     &fsmpb.LeaseRecord{Id: l.ID, Ttl: ttl, Renewals: max(l.Renewals, 1)},
		IdleAfter: t.IdleAfter(p, l.Product),
		Anchor:    &fsmpb.AnchorStatus{Node: home.Node, Riding: true, RideFor: graceSeconds},
	}
	return &fsmpb.Outcome{Result: &fsmpb.Outcome_Lease{Lease: status}}, anchor.EndsMs
}

// ShortenExtension makes an extension, whose times the node has filled in, end with a person's access. It returns false
// if no time is left. Extend can't do this for a person whom the lease doesn't name, as in a standby seat (rule R8).
func ShortenExtension(extended *fsmpb.LeaseStatus, accessEndsMs int64) bool {
	if accessEndsMs == accounts.NoEnd {
		return true
	}
	nowMs := extended.EndsMs - int64(extended.Lease.Ttl)*1000
	seconds := uint32(max(min(secondsLessDrift(accessEndsMs-nowMs), math.MaxUint32), 0))
	extended.Lease.Ttl = min(extended.Lease.Ttl, seconds)
	extended.EndsMs = min(extended.EndsMs, accessEndsMs)
	extended.Anchor.RideFor = min(extended.Anchor.RideFor, seconds)
	extended.Anchor.UntilMs = min(extended.Anchor.UntilMs, accessEndsMs)
	return seconds > 0
}

func secondsLessDrift(ms int64) int64 { return ms * DriftParts / (DriftParts + 1) / 1000 }

// MayExtendInPartition reports whether a lease has a home node, or is newer than the view and so may have one.
func (t *Tables) MayExtendInPartition(id uint64) bool {
	l, ok := t.leaseTable.Get(id)
	return ok && l.HomeNodes != nil || id > t.Counters.LastLease
}

// LeaseOutlasts reports whether a lease is gone, or was renewed until the end of a node's extension on the lease clock.
// While the node is a home node, only a renewal through it counts. Otherwise it would stop being one just after a
// partition, although the client still relies on it (rule S3).
func (t *Tables) LeaseOutlasts(id uint64, node string, extensionEndMs int64) bool {
	l, ok := t.leaseTable.Get(id)
	if !ok {
		return id <= t.Counters.LastLease // a higher id is not gone, but newer than the view
	}
	for _, anchor := range l.HomeNodes.GetAnchors() {
		if anchor.Node == node {
			return anchor.EndsMs >= extensionEndMs
		}
	}
	return l.EndsMs >= extensionEndMs
}

// HasSeatsFor reports whether a lease of the pool has exactly the seats of a request that can start without a quorum.
func (l *Lease) HasSeatsFor(p *pools.Pool, ask *fsmpb.Checkout) bool {
	if ask.BorrowDays > 0 || ask.Project != "" || l.Project() != "" || p.Monitoring != nil {
		return false
	}
	return ask.Pool == p.Name && ask.Product == l.Product && ask.Count == l.Count() && l.StillSuits(p, ask)
}

// An isolated node gives each program that resumes a lease a higher number than the one before, as part of its handle.
// The lease belongs to the highest number, and has ended for all earlier programs (rule S7). The cluster learns the
// number from the node's report or from the program's renewal, whichever comes first.

// Resumption returns the number of the lease's latest known resumption, or 0.
func (l *Lease) Resumption() uint64 { return l.DetailsOrNone().resumption }

// Resumed is the refusal for a program whose lease a later program has resumed.
func Resumed(lease uint64) *fsmpb.Refusal {
	return refusals.New(refusals.LeaseEnded, "lease", lease, "cause", "resumed")
}

// StoredLease returns the lease with this id and handle hash, even if it is withdrawn or overdue, or nil.
func (t *Tables) StoredLease(id uint64, holder []byte) *Lease {
	if l, ok := t.leaseTable.Get(id); ok && bytes.Equal(l.HandleHash[:], holder) {
		return l
	}
	return nil
}

// IsResumedAfter reports whether a later program has resumed a lease.
func (t *Tables) IsResumedAfter(id uint64, holder []byte, resumption uint64) bool {
	l := t.StoredLease(id, holder)
	return l != nil && l.Resumption() > resumption
}

// LeaseOfProgram is LeaseOfHolder, and also refuses a program whose lease another has resumed.
func (t *Tables) LeaseOfProgram(id uint64, holder []byte, resumption uint64) (*Lease, *fsmpb.Refusal) {
	if t.IsResumedAfter(id, holder, resumption) {
		return nil, Resumed(id)
	}
	return t.LeaseOfHolder(id, holder)
}

// NoteResumption raises the number in a lease that is being edited, and reports whether it was lower.
func (s *State) NoteResumption(next *Lease, number uint64) bool {
	if number <= next.Resumption() || !s.HasRule(rules.LeasesFollowResumptions) {
		return false
	}
	next.EditDetails(func(x *LeaseDetails) { x.resumption = number })
	return true
}
