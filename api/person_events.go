package api

import (
	"bytes"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/traces"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

// This file adds recent checkouts, denials and ended leases to the summary of a person, for example so that the help
// desk can see why Ann got no seat. An auditScan reads the audit trail backwards and passes each entry to an
// eventCollector, until the collector is full. Few entries are about Ann, so each step spares the next one work:
//
//	step               skips
//	scan.userEntries   for a hosted customer, the recent entries that aren't listed for their Ann
//	scan.indexSearch   the blocks of entries that lack the name in scan.subject
//	isOutsideCustomer  an entry whose bytes name none of the customer's pools
//	mentionFilter      an entry whose bytes lack "ann"
//	concernsPerson     after decoding, the false matches such as "joanna", and what the caller may not see

const (
	// maxEvents is the number of events after which a summary reads no further audit entry.
	maxEvents = 20
	// maxEntriesPerSummary limits the audit entries that a summary decodes. Repeated denials merge into one event, so
	// maxEvents alone would not stop at a script that is denied every second.
	maxEntriesPerSummary = 2000
	// maxDenialSeriesGap is the longest pause between two denials that still count as one event.
	maxDenialSeriesGap = time.Hour
)

// eventCollector turns a person's audit entries into events, the newest first.
type eventCollector struct {
	// summary has the person's Name, the start of the period (Since), the Events so far, and the caller's view.
	*summary
	// mentionFilter tells cheaply whether an entry may have the person's name, and so must be decoded.
	mentionFilter  traces.Search
	decodedEntries int
	// customerPools is nil unless the caller belongs to one of the customers that a vendor's cluster hosts.
	customerPools      []string
	reachedPeriodStart bool
	// denialSeriesStart is the index in Events at which the current series of denials begins. Any other event ends a
	// series.
	denialSeriesStart int
	// firstOccurrences[i] is the time of the oldest occurrence that was merged into Events[i].
	firstOccurrences []time.Time
}

// addEvents adds the person's events back to the time s.Since, from the audit entries with numbers below before.
func (s *summary) addEvents(before uint64) error {
	s.Events = []apiv1.PersonEvent{}
	collector := &eventCollector{
		summary:       s,
		mentionFilter: traces.Search{Spellings: s.spellings},
		customerPools: s.view.VisiblePoolNames(),
	}
	scan := &auditScan{collector: collector, subject: subjectFilter{user: s.Name}}
	if collector.customerPools != nil {
		// Let the scan skip the entries of other customers.
		scan.userEntries = s.Node.TrailIndex().EntriesOfUser(collector.customerPools, s.Name)
	}
	// Other scans pause now and then for other requests. This one reads only the blocks of the trail that have the
	// person's name, so it merely checks for cancellation.
	checkCancelled := s.call.ctx.Err
	// beginScan connects the scan to this node's audit trail, and opens scan.indexSearch.
	s.beginScan(s.call, s.view, scan, checkCancelled)
	defer scan.indexSearch.Close()
	// The listed entries are sure to match, so the search needn't look them up in the index.
	scan.indexSearch.SetKnownMatches(scan.userEntries)
	// The scan goes back in time, and stops at the last entry before the summary's period.
	scan.stopSeq = scan.indexSearch.SeqBefore(s.Since.UnixMilli())
	if err := scan.scanBackward(before); err != nil {
		return err
	}
	oldestWanted := scan.stopSeq + 1
	if !collector.reachedPeriodStart && scan.coveredFrom > oldestWanted {
		// coveredFrom is the oldest entry that the scan has reached. It stopped early, so the next page continues
		// there.
		s.Previous = scan.coveredFrom
	}
	// Only a gap in the middle of the period makes the summary incomplete. Entries that are missing at its start may
	// just have been deleted because of their age.
	s.Incomplete = slices.ContainsFunc(scan.gaps, func(r apiv1.AuditRange) bool { return r.From > oldestWanted })
	return nil
}

func (c *eventCollector) isFull() bool {
	return c.reachedPeriodStart || len(c.Events) >= maxEvents || c.decodedEntries >= maxEntriesPerSummary
}

// examineEntry adds the events of an audit entry that concern the person.
func (c *eventCollector) examineEntry(entry *trail.Write) {
	at := time.UnixMilli(c.view.ClockSetbacks().CorrectedMs(entry.Seq, entry.WallMs)).UTC()
	c.reachedPeriodStart = at.Before(c.Since)
	if c.reachedPeriodStart || c.isOutsideCustomer(entry) || !c.mentionFilter.MayMention(entry) {
		return
	}
	c.decodedEntries++
	// A decision is one request with its outcome. A bulk command has several.
	decisions, _ := subject.Decisions(entry) // an entry that can't be read tells nothing
	for _, decision := range slices.Backward(decisions) {
		c.rememberCheckoutIn(entry, decision, at)
		for _, seat := range slices.Backward(convert.AuditSeats(decision)) {
			if c.concernsPerson(seat.User, seat.Pool, at) {
				event := apiv1.PersonEvent{Row: entry.Seq, Time: at, Times: entry.Occurrences(), Seat: seat}
				c.addExplanation(&event, entry, decision)
				c.addEvent(event)
			}
		}
	}
}

// rememberCheckoutIn remembers the request in a decision if it is a checkout by the person. The summary later predicts
// whether the same request would succeed now.
func (c *eventCollector) rememberCheckoutIn(entry *trail.Write, decision subject.Decision, at time.Time) {
	checkout := seats.AskOf(decision.Body, decision.Outcome)
	isRenewal := decision.Body.GetRenew() != nil
	if checkout == nil || isRenewal || !c.concernsPerson(checkout.User, checkout.Pool, at) {
		return
	}
	poolChoice := decision.Body.GetCheckout().GetChoice() // set if the request let licet choose the pool
	c.rememberCheckout(pastCheckout{checkout, poolChoice, entry.Actor()})
}

// isOutsideCustomer reports, without decoding an entry, that it names no pool of the caller's customer.
func (c *eventCollector) isOutsideCustomer(entry *trail.Write) bool {
	return c.customerPools != nil && !slices.ContainsFunc(c.customerPools, func(pool string) bool {
		return bytes.Contains(entry.Body(), []byte(pool)) || bytes.Contains(entry.Outcome(), []byte(pool))
	})
}

// concernsPerson reports whether an event is the person's, and the caller may see it. A caller who is limited to a site
// or customer must not see events in an earlier pool of the same name, which may have had another owner.
func (c *eventCollector) concernsPerson(user, pool string, at time.Time) bool {
	return names.Key(user) == c.Name && c.seesPool(pool) && !c.predatesPool(pool, at.UnixMilli())
}

// addExplanation adds why a request was refused, or who ended a seat.
func (c *eventCollector) addExplanation(event *apiv1.PersonEvent, entry *trail.Write, decision subject.Decision) {
	if event.Seat.Event == "refused" {
		p := problems.FromRefusal(decision.Outcome.Refusal)
		event.Detail = p.Detail
		event.Facts = p.Facts
		return
	}
	// An administrator can cause these endings by revoking a lease, by deleting a pool, or by changing a pool or
	// contract so that a queued request can never be served ("impossible").
	endedBySomebody := slices.Contains([]string{"revoked", "pool_ended", "impossible"}, event.Seat.Cause)
	if !endedBySomebody {
		return
	}
	// These commands only happen to end a lease that was due, so their actor isn't responsible.
	if slices.Contains([]string{"expire", "checkout", "check_in", "renew", "bulk"}, entry.KindName()) {
		return
	}
	event.By = c.actorName(entry, decision)
	event.Note = decision.Body.GetRevoke().GetReason()
}

// actorName returns the most readable name for the sender of a command: their own, their token's, or the actor's id.
func (c *eventCollector) actorName(entry *trail.Write, decision subject.Decision) string {
	if name := decision.Outcome.ActorName; name != "" {
		return name
	}
	if token := c.view.TokenOfActor(entry.Actor()); token != nil {
		return token.Name
	}
	return entry.Actor()
}

// addEvent adds an event, unless it only completes one that is already listed.
func (c *eventCollector) addEvent(e apiv1.PersonEvent) {
	// A revoked lease can outlast its revocation, for example at an isolated site. It then has two events:
	// lease_withdrawn, and later lease_ended (rule S4). The scan goes backwards, so lease_ended is already listed.
	// Only lease_withdrawn says who revoked the lease and why, so copy that to the listed event.
	ended := func(x apiv1.PersonEvent) bool { return x.Seat.Event == "lease_ended" && x.Seat.Lease == e.Seat.Lease }
	if i := slices.IndexFunc(c.Events, ended); i >= 0 && e.Seat.Event == "lease_withdrawn" {
		c.Events[i].By, c.Events[i].Note = e.By, e.Note
		return
	}
	c.mergeOrAppend(e)
}

// mergeOrAppend adds an event, or merges it into an equal one from the same entry or the same series of denials.
// For example, a hundred identical denials in a row become one event with Times = 100.
func (c *eventCollector) mergeOrAppend(event apiv1.PersonEvent) {
	isDenial := event.Seat.Event == "refused"
	for i := len(c.Events) - 1; i >= 0; i-- {
		sameEntry := c.Events[i].Row == event.Row
		sameSeries := isDenial && i >= c.denialSeriesStart
		if !sameEntry && !sameSeries {
			break
		}
		listed, added := c.Events[i].Seat, event.Seat
		sameEvent := listed.Event == added.Event && listed.Cause == added.Cause
		sameSeat := listed.Pool == added.Pool && listed.Product == added.Product && listed.Client == added.Client
		pause := c.firstOccurrences[i].Sub(event.Time)
		if sameEvent && sameSeat && pause <= maxDenialSeriesGap {
			c.Events[i].Times += event.Times
			c.firstOccurrences[i] = event.Time
			return
		}
	}
	// maxEvents is checked only between entries, and one entry can have many events. maxItemsPerPerson is the hard
	// limit.
	if len(c.Events) < maxItemsPerPerson {
		c.Events = append(c.Events, event)
		c.firstOccurrences = append(c.firstOccurrences, event.Time)
	}
	if !isDenial {
		c.denialSeriesStart = len(c.Events)
	}
}
