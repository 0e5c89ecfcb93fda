package client

import (
	"context"
	"log"
	"slices"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/connection/nearest"
)

const (
	// maxElectionTime is longer than a cluster takes to elect a leader.
	maxElectionTime = 5 * time.Second
	// finalWarningTime is how long before the end of the partition grace period the user is warned. If the period
	// is shorter than an hour, the warning comes when a quarter is left.
	finalWarningTime = 15 * time.Minute
	// minWarningTime is the shortest time that is worth a warning when renewals fail.
	minWarningTime = 10 * time.Second
	// maxGraceMargin limits the safety margin that is subtracted from the end of the grace period.
	maxGraceMargin = 30 * time.Second
)

// partitionState is the part of a Seat that keeps it working through a network partition, and informs the user.
// A node without a quorum can't renew a lease. The lease's home node, which is near the client, can still answer a
// renewal with a short extension, until the pool's partition grace period is over. The API calls that CutOff.
type partitionState struct {
	// graceEnd is when the grace period ends, on the client's clock. It is 0 while there is no partition.
	graceEnd atomic.Int64
	// hasListener is true once the program has asked for the Seat's events.
	hasListener atomic.Bool

	// homeEndpoint is the nearest endpoint, or nil if it is not known. renewNow requests an immediate renewal, for
	// example after homeEndpoint has changed.
	homeEndpoint atomic.Pointer[string]
	renewNow     atomic.Bool

	// Only the goroutine of Seat.run uses the remaining fields.

	// homeTrackerDone is closed when trackHomeNode has returned. It is nil until trackHomeNode starts.
	homeTrackerDone chan struct{}
	// isolatedSince is when the first extension of this partition was requested.
	isolatedSince *time.Duration
	// outage names the trouble at the start of a sentence, and outageAdvice says what the user can do about it.
	outage, outageAdvice string
	// finalWarningAt is when the user is told to save their work.
	finalWarningAt time.Duration
	// lastAnnouncement is the last event that the user got about this outage, or 0.
	lastAnnouncement SeatEventKind
}

// CutUntil returns the time until which the program can keep working while a network partition
// isolates its site. It returns the zero time if there is no partition. The time is on this
// machine's clock.
func (s *Seat) CutUntil() time.Time {
	end := time.Duration(s.partition.graceEnd.Load())
	if end == 0 {
		return time.Time{}
	}
	wallNow := time.Now().Round(0) // without the monotonic reading
	return wallNow.Add(end - s.client.clock())
}

// applyExtension records an extension (rule S2). The user is notified only once the partition has lasted a
// while, because nodes also extend leases during an election. sent is when the renewal was first sent.
func (s *Seat) applyExtension(sent time.Duration, extension apiv1.Renewed) {
	end := s.safeGraceEnd(sent, extension)
	if s.partition.isolatedSince == nil {
		s.partition.isolatedSince = &sent
	}
	announceAt := *s.partition.isolatedSince + maxElectionTime
	const shortGracePeriod = 4 * maxElectionTime // with so little time left, the user must know at once
	if sent < announceAt && end-sent > shortGracePeriod {
		// This may be only an election. Renew again when it should be over, before alarming the user.
		s.renewAt = min(s.renewAt, announceAt)
		return
	}
	announcement := s.partition.describeOutage(extension)
	announcedEnd := time.Duration(s.partition.graceEnd.Load())
	switch {
	case announcedEnd == 0:
		s.partition.graceEnd.Store(int64(end))
		s.partition.finalWarningAt = end - min(finalWarningTime, (end-s.client.clock())/4)
		s.announceDeadline(SeatCutOff, end, announcement+" Keep the program open: you can work until ")
	case end < announcedEnd:
		// The grace period now ends earlier than the user was told, so move the final warning by as much.
		s.partition.graceEnd.Store(int64(end))
		s.partition.finalWarningAt -= announcedEnd - end
	}
}

// describeOutage records the cause of an extension for later messages, and returns the sentence that announces it.
func (p *partitionState) describeOutage(extension apiv1.Renewed) string {
	if extension.Slow {
		p.outage, p.outageAdvice = "The problem with the license servers", "Tell your license administrator."
		return "The license servers have a problem, and can't renew your seat as usual."
	}
	p.outage, p.outageAdvice = "The network outage at site "+extension.CutOff, waitForNetwork
	return "A network outage has disconnected site " + extension.CutOff + " from the other license servers."
}

// safeGraceEnd returns when the grace period ends according to an extension, less a safety margin. The result is never
// before the seat's current deadline.
func (s *Seat) safeGraceEnd(sent time.Duration, extension apiv1.Renewed) time.Duration {
	// The node says how much of the grace period was left when it responded, so assume the earliest moment at which
	// that can have been. After retries, that is later than sent: the last attempt began at most attemptTimeout ago.
	earliestResponse := max(sent, s.client.clock()-s.client.attemptTimeout)
	margin := min(seconds(s.Lease().TTL)/safetyMarginDivisor, maxGraceMargin)
	return max(earliestResponse+seconds(extension.RideFor)-margin, s.deadline)
}

// clearOutage records that the cluster itself has renewed the seat, or granted a new one.
func (s *Seat) clearOutage() {
	s.partition.isolatedSince = nil
	s.partition.graceEnd.Store(0)
	if s.partition.lastAnnouncement != 0 {
		s.partition.lastAnnouncement = 0
		const message = "The license servers are reachable again. You can keep working."
		s.announce(SeatEvent{Kind: SeatAllWell, Message: message})
	}
}

// warnOfOutageIfDue tells the user once that the seat will end: because the extensions run out, or because
// renewals are failing and the lease is about to expire.
func (s *Seat) warnOfOutageIfDue(now time.Duration) {
	end := time.Duration(s.partition.graceEnd.Load())
	left := s.deadline - now
	switch {
	case s.partition.lastAnnouncement == SeatEnding || s.idle.warned:
		// The user already knows that the seat will end.
	case end != 0 && now >= s.partition.finalWarningAt:
		s.announceDeadline(SeatEnding, end, s.partition.outage+" is not over yet. "+
			"Save your work: you can work only until ")
	case s.failedRenewals > 0 && left >= minWarningTime && left < min(seconds(s.Lease().TTL), proofLifetime)/4:
		// Reset graceEnd, so that the user is notified again if an extension still arrives.
		s.partition.graceEnd.Store(0)
		s.announceDeadline(SeatEnding, s.deadline,
			"Your seat can't be renewed by any license server. Save your work: you can work only until ")
	}
}

// announceDeadline tells the user until when they can work. end is on the client's clock.
func (s *Seat) announceDeadline(kind SeatEventKind, end time.Duration, prefix string) {
	now := time.Now()
	left := max(end-s.client.clock(), 0)
	s.partition.lastAnnouncement = kind
	s.announce(SeatEvent{Kind: kind, Left: left, Message: prefix + timeOfDay(now, left) + "."})
}

// announce emits an event, and also logs its message if the program doesn't read the events.
func (s *Seat) announce(e SeatEvent) {
	// A program that starts during a partition needs a moment to ask for the events.
	time.AfterFunc(clockCheckInterval, func() {
		if !s.partition.hasListener.Load() {
			log.Print(e.Message)
		}
	})
	s.emit(e)
}

// timeOfDay formats now+left for a message, with less precision for a later time. It rounds down.
func timeOfDay(now time.Time, left time.Duration) string {
	then := now.Add(left)
	switch {
	case left < 10*time.Minute:
		return then.Format("15:04:05")
	case left < 12*time.Hour:
		return then.Format("15:04")
	}
	return then.Format("Monday 2 January, 15:04")
}

// retryAtQuorum sends the renewal to the other nodes once, after an isolated node has granted an extension. A
// desktop that still reaches a quorum then notices no outage, and learns if its seat was revoked.
func (s *Seat) retryAtQuorum(ctx context.Context, extended renewalResult, renewal apiv1.Renewal) renewalResult {
	others := *s.client.withCurrentMembers()
	others.endpoints = slices.DeleteFunc(others.Nodes(), func(e string) bool { return e == extended.answer.Endpoint })
	others.preferredEndpoint = new(atomic.Pointer[string]) // not shared with s.client
	others.onDelay = nil
	others.triesEachEndpointOnce = true
	if len(others.endpoints) == 0 {
		return extended
	}
	// Leave enough time to apply the extension before the seat's deadline.
	ctx, cancel := context.WithTimeout(ctx, min(s.client.attemptTimeout, s.Left()/2))
	defer cancel()
	answer, err := others.RenewWith(ctx, s.Lease().ID, renewal)
	if err == nil && answer.Value.CutOff == "" || isLeaseGone(err) {
		// Send later requests to the node that has answered.
		s.client.preferredEndpoint.Store(&others.endpoints[others.preferredIndex()])
		return renewalResult{answer: answer, err: err, homeExtension: seconds(extended.answer.Value.TTL)}
	}
	return extended
}

const (
	// homeSearchDelay delays the first search for the nearest node, so that short-lived programs skip it.
	homeSearchDelay = 2 * time.Second
	// homeSearchInterval is how often the search is repeated, because laptops travel.
	homeSearchInterval = 30 * time.Minute
	// missingNodeInterval is how often a node that didn't respond to the search is probed again. A short lease
	// time reduces it.
	missingNodeInterval = time.Minute
)

// prepareForPartition records the lease as resumable and starts trackHomeNode. hasGracePeriod is true if the
// lease has a partition grace period, or may get one from Start.
func (s *Seat) prepareForPartition(hasGracePeriod bool) {
	s.updateResumeMark(hasGracePeriod)
	if hasGracePeriod && s.partition.homeTrackerDone == nil && s.client.discovery != nil {
		s.partition.homeTrackerDone = make(chan struct{})
		go s.trackHomeNode()
	}
}

// trackHomeNode renews the seat through a node of its own site, for as long as it is held. The node that renews
// a lease becomes its home node, and during a network partition a desktop can reach only its own site. A
// connection file can't name that node, because all sites get the same file.
func (s *Seat) trackHomeNode() {
	defer close(s.partition.homeTrackerDone)
	held := sleep(s.ctx, homeSearchDelay)
	for held {
		c := s.client.withCurrentMembers()
		held = s.awaitNextHomeSearch(c, s.switchToNearestNode(c))
	}
}

// preferHomeNode sends the next request to the home node first, which responds even during a network partition.
func (s *Seat) preferHomeNode() {
	if home := s.partition.homeEndpoint.Load(); home != nil {
		s.client.preferredEndpoint.Store(home)
	}
}

// switchToNearestNode moves the renewals to the nearest of c's endpoints. It returns the indexes of the endpoints that
// didn't respond, and may turn out to be nearer.
func (s *Seat) switchToNearestNode(c *Client) (missing []int) {
	if len(c.endpoints) == 1 {
		return nil
	}
	ctx, cancel := context.WithTimeout(s.ctx, c.attemptTimeout)
	defer cancel()
	current := c.preferredIndex()
	probe := func(i int) (reachable, sameSite bool) { return c.probeHealth(ctx, c.endpoints[i]) }
	home, missing := nearest.Find(len(c.endpoints), current, probe)
	s.partition.homeEndpoint.Store(&c.endpoints[home])
	if home != current {
		s.partition.renewNow.Store(true)
		s.wakeRunLoop()
	}
	return missing
}

// awaitNextHomeSearch waits until the next search is due, a missing node is back, or the members have changed. It
// returns false if the seat has ended.
func (s *Seat) awaitNextHomeSearch(c *Client, missing []int) bool {
	pause := homeSearchInterval
	if len(missing) > 0 {
		renewalInterval := seconds(s.Lease().TTL) / renewalsPerTTL
		pause = min(missingNodeInterval, max(homeSearchDelay, renewalInterval))
	}
	isBack := func(i int) bool {
		ctx, cancel := context.WithTimeout(s.ctx, c.attemptTimeout)
		defer cancel()
		return c.isReachable(ctx, c.endpoints[i])
	}
	for left := homeSearchInterval; left > 0; left -= pause {
		select {
		case <-s.ctx.Done():
			return false
		case <-c.members.endpointsChanged:
			return true
		case <-time.After(pause):
		}
		if slices.ContainsFunc(missing, isBack) {
			break
		}
	}
	return s.ctx.Err() == nil
}
