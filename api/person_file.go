package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/traces"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/input/names"
)

// This part answers a request for access to personal data, with the person's records in the current state and their
// history from the audit trail. If a hosted customer asks, the export has only that customer's data.

// showPerson streams everything stored about a person as an apiv1.PersonFile, one record per line.
func (s *service) showPerson(c *call) (any, error) {
	name := c.form.Text("name", request.CheckPerson)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	return s.streamFromTrail(c, v, "application/json", func(stream *trailStream) {
		s.recordAccess(c, trail.AccessPerson, "")
		file := s.preparePersonFile(c, v, stream, name)
		now := s.Node.Wall().UTC().Format(time.RFC3339)
		file.writeText(fmt.Sprintf(`{"node":%q,"made":%q,"name":`, s.Node.ID(), now))
		file.writeLine(names.Person(name))
		file.beginList(`,"stored":[`)
		for _, m := range v.RecordsAbout(file.redactor) {
			file.writeStateRecord(m)
		}
		file.beginList(`],"history":[`)
		missing := file.writeHistory()
		file.writeText(`],"missing":`)
		file.writeLine(missing)
		file.writeText("}\n")
	})
}

// preparePersonFile searches the audit trail for the names under which a person appears. Errors go to stream.err.
func (s *service) preparePersonFile(c *call, v *fsm.View, stream *trailStream, name string) *personFile {
	spellings := names.Spellings(name)
	search := &traces.Search{View: v, IncludesOtherNames: true}
	yield := stream.yieldWithSpaces
	if c.customer != "" {
		// Find out what has belonged to the customer over time, and limit the search to that.
		owners := &ownerHistory{Owners: fsm.NewOwners()}
		stream.err = s.readOwnerHistory(c, v, owners, yield)
		search.Belongings = owners.Belongings(c.customer)
	}
	err := search.Run(stream.auditDir, spellings, func() bool { return yield() == nil })
	stream.err = cmp.Or(stream.err, err)
	file := &personFile{
		trailStream: stream,
		belongings:  search.CompleteBelongings(search.Belongings),
		spellings:   search.Spellings,
		ownSeats:    map[subject.Reference]bool{},
	}
	file.redactor = trail.EraserWithin(file.belongings, search.Spellings, search.TextsToErase())
	return file
}

// yieldWithSpaces lets a long search give way to the node's writes. It keeps the connection alive by sending spaces,
// which JSON ignores. An error means that the search must stop.
func (s *trailStream) yieldWithSpaces() error {
	return s.yield(func() { s.writeText(" ") })
}

// personFile writes the JSON of an apiv1.PersonFile piece by piece, because a history can be long.
type personFile struct {
	*trailStream
	// redactor finds the person's records, and hides other people in them. It changes nothing that is stored.
	redactor *trail.Eraser
	// belongings says which parts of the audit trail are the calling customer's. It is nil for other callers.
	belongings *fsmpb.Belongings
	spellings  []string
	// ownSeats holds the person's leases and tickets, because later entries refer to them by id only.
	ownSeats map[subject.Reference]bool
	// tokenActors has the names under which the person's tokens appear in the audit trail.
	tokenActors []string
	// separator precedes the next record of the current list.
	separator string
}

func (f *personFile) beginList(opening string) {
	f.writeText(opening + "\n")
	f.separator = " "
}

func (f *personFile) writeRecord(x apiv1.PersonRecord) {
	f.writeText(f.separator)
	f.writeLine(x)
	f.separator = ","
}

// encodeRedacted encodes a record as JSON, without the data of other people and customers.
func (f *personFile) encodeRedacted(m proto.Message) json.RawMessage {
	f.redactor.HideOthers(m)
	if f.belongings != nil {
		// If a checkout used a token of the vendor, its candidate pools may include those of other customers.
		clearCandidatePools(m)
	}
	text, err := subject.MessageJSON(m)
	f.err = cmp.Or(f.err, err)
	return json.RawMessage(notices.StripURLPaths(string(text))) // the path of a webhook's URL is secret
}

// clearCandidatePools removes the list of pools from each Choice in a message, at any depth.
func clearCandidatePools(m proto.Message) {
	_ = protorange.Range(m.ProtoReflect(), func(path protopath.Values) error { // the callback never fails
		if part, ok := path.Index(-1).Value.Interface().(protoreflect.Message); ok {
			if choice, ok := part.Interface().(*fsmpb.Choice); ok {
				choice.Pools = nil
			}
		}
		return nil
	})
}

// writeStateRecord writes a record of the state, and remembers the actor names of the person's tokens.
func (f *personFile) writeStateRecord(record proto.Message) {
	if token, ok := record.(*fsmpb.TokenRecord); ok && (f.isPerson(token.Name) || f.isPerson(token.Scope.GetUser())) {
		f.tokenActors = append(f.tokenActors, tokens.TokenFromProto(token).Principal().Actor())
	}
	kind := strings.TrimSuffix(string(proto.MessageName(record).Name()), "Record")
	f.writeRecord(apiv1.PersonRecord{Kind: strings.ToLower(kind), Data: f.encodeRedacted(record)})
}

func (f *personFile) isPerson(name string) bool {
	return slices.Contains(f.spellings, plain.Lower(name))
}

// writeHistory adds the audit entries about the person. It returns the ranges of entries that this node doesn't have.
func (f *personFile) writeHistory() []apiv1.AuditRange {
	missing := []apiv1.AuditRange{}
	last := uint64(0)
	err := auditdir.Walk(f.auditDir, 0, func(entry *trail.Write, _ *auditfile.Hash) bool {
		if entry.FirstSeq() > last+1 {
			missing = append(missing, apiv1.AuditRange{From: last + 1, To: entry.FirstSeq() - 1})
		}
		last = entry.Seq
		if part := f.customerPart(entry); part != nil {
			hasOwnSeat := f.trackOwnSeats(part)
			// EraseRow returns a changed copy if the person's name is in the entry, and otherwise the entry itself.
			if hasOwnSeat || slices.Contains(f.tokenActors, part.Actor()) || f.redactor.EraseRow(part) != part {
				f.writeEntry(part)
			}
		}
		return f.yieldWithSpaces() == nil && last < f.lastSeq
	})
	f.err = cmp.Or(f.err, err)
	return missing
}

// customerPart returns the part of an entry that the calling customer may see, or nil. Other callers see all of it.
func (f *personFile) customerPart(entry *trail.Write) *trail.Write {
	if part := entry.FilterForCustomer(f.belongings); part != nil {
		return part
	}
	// A renewal has only the number of its lease, so FilterForCustomer can't tell whose it is.
	body, _ := fsm.DecodeBody(entry.Body())
	if f.ownSeats[subject.Reference{Lease: body.GetRenew().GetLease()}] {
		return entry
	}
	return nil
}

// trackOwnSeats adds the person's leases and tickets in an entry to ownSeats, and reports whether it refers to any.
func (f *personFile) trackOwnSeats(entry *trail.Write) (found bool) {
	decisions, err := subject.Decisions(entry)
	f.err = cmp.Or(f.err, err)
	for _, ref := range subject.SeatReferences(decisions) {
		lease := subject.Reference{Lease: ref.Lease}
		ticket := subject.Reference{Ticket: ref.Ticket}
		if ref.Lease != 0 && f.isPerson(ref.User) {
			f.ownSeats[lease] = true
		}
		if ref.Ticket != 0 && f.isPerson(ref.User) {
			f.ownSeats[ticket] = true
		}
		found = found || f.ownSeats[lease] || f.ownSeats[ticket]
	}
	return found
}

func (f *personFile) writeEntry(entry *trail.Write) {
	record := apiv1.PersonRecord{Kind: entry.KindName(), Row: entry.Seq, Time: convert.OptionalTime(entry.WallMs)}
	if body, err := fsm.DecodeBody(entry.Body()); err == nil {
		record.Data = f.encodeRedacted(body)
	}
	if outcome, err := entry.DecodeOutcome(); err == nil {
		f.trimOutcome(outcome)
		record.Outcome = convert.OutcomeName(outcome.GetRefusal().GetCode())
		record.Result = f.encodeRedacted(outcome)
	}
	f.writeRecord(record)
}

// trimOutcome removes what is not about the person: bookkeeping, changes of pools, and other people's seats.
func (f *personFile) trimOutcome(outcome *fsmpb.Outcome) {
	outcome.Index = 0
	outcome.Term = 0
	outcome.Rules = 0
	outcome.Watched = nil  // changes of monitored pools
	outcome.Followed = nil // changes of pools that follow their contracts
	if restored := outcome.GetRestored(); restored != nil {
		restored.Omitted = 0
		restored.Objects = slices.DeleteFunc(restored.Objects, func(x *fsmpb.ObjectChange) bool {
			namesPerson := f.redactor.EraseMessage(proto.Clone(x), &trail.Location{Customer: x.Customer})
			return !namesPerson
		})
	}
	for _, item := range append([]*fsmpb.Outcome{outcome}, outcome.GetBulk().GetOutcomes()...) {
		isOtherPerson := func(c *fsmpb.SeatChange) bool { return !f.isPerson(c.User) }
		item.SeatChanges = slices.DeleteFunc(seats.SeatChanges(item), isOtherPerson)
		item.Risks = slices.DeleteFunc(item.Risks, func(r *fsmpb.RiskRecord) bool { return !f.isPerson(r.User) })
	}
}

// This part adds recent checkouts, denials and ended leases to the summary of a person, for example so that the help
// desk can see why Ann got no seat. An auditScan reads the audit trail backwards and passes each entry to an
// eventCollector, until the collector is full. Few entries are about Ann, so each step spares the next one work:
//
//	step               skips
//	scan.userEntries   for a hosted customer, the recent entries that aren't listed for their Ann
//	scan.indexSearch   the blocks of entries that lack the name in scan.subject
//	isOutsideCustomer  an entry whose bytes name none of the customer's pools
//	userFilter         an entry whose bytes lack "ann", or have only "anna"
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
	*summary
	userFilter     traces.UserFilter
	decodedEntries int
	// customerPools is nil unless the caller belongs to a hosted customer.
	customerPools      []string
	reachedPeriodStart bool
	// denialSeriesStart is the index in Events of the current series of denials, which any other event ends.
	denialSeriesStart int
	// firstOccurrences[i] is the time of the oldest occurrence that was merged into Events[i].
	firstOccurrences []time.Time
}

// addEvents adds the person's events back to the time s.Since, from the audit entries with numbers below before.
func (s *summary) addEvents(before uint64) error {
	s.Events = []apiv1.PersonEvent{}
	collector := &eventCollector{
		summary:       s,
		userFilter:    traces.UserFilter{Logins: convert.List(s.spellings, person.Login)},
		customerPools: s.view.VisiblePoolNames(),
	}
	scan := &auditScan{collector: collector, subject: subjectFilter{user: s.Name}}
	if collector.customerPools != nil {
		scan.userEntries = s.Node.TrailIndex().EntriesOfUser(collector.customerPools, searchTerms(s.view, s.Name)...)
	}
	// Other scans pause now and then for other requests. This one reads only the blocks of the trail that have the
	// person's name, so it merely checks for cancellation.
	s.beginScan(s.call, s.view, scan, s.call.ctx.Err)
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
		s.Previous = scan.coveredFrom // the scan stopped early, so the next page continues there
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
	at := convert.Time(c.view.ClockSetbacks().CorrectedMs(entry.Seq, entry.WallMs))
	c.reachedPeriodStart = at.Before(c.Since)
	if c.reachedPeriodStart || c.isOutsideCustomer(entry) || !c.userFilter.Passes(entry) {
		return
	}
	c.decodedEntries++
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

// rememberCheckoutIn remembers a checkout by the person, so that the summary can predict whether it would succeed now.
func (c *eventCollector) rememberCheckoutIn(entry *trail.Write, decision subject.Decision, at time.Time) {
	checkout := seats.AskOf(decision.Body, decision.Outcome)
	if checkout == nil || decision.Body.GetRenew() != nil || !c.concernsPerson(checkout.User, checkout.Pool, at) {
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
	return c.view.IsPersonIn(pool, names.Key(user), c.Name) && c.seesPool(pool) && !c.predatesPool(pool, at.UnixMilli())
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
	if !slices.Contains([]string{"revoked", "pool_ended", "impossible"}, event.Seat.Cause) {
		return
	}
	// These commands only happen to end a lease that was due, so their actor isn't responsible.
	if slices.Contains([]string{"expire", "checkout", "check_in", "renew", "bulk"}, entry.KindName()) {
		return
	}
	tokenName := entry.Actor()
	if token := c.view.TokenOfActor(entry.Actor()); token != nil {
		tokenName = token.Name
	}
	event.By = cmp.Or(decision.Outcome.ActorName, tokenName)
	event.Note = cmp.Or(decision.Body.GetRevoke().GetReason(), decision.Body.GetRevokeTicket().GetReason())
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
	for i := range slices.Backward(c.Events) {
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
	// maxEvents is checked only between entries, and one entry can have many events.
	if len(c.Events) < maxItemsPerPerson {
		c.Events = append(c.Events, event)
		c.firstOccurrences = append(c.firstOccurrences, event.Time)
	}
	if !isDenial {
		c.denialSeriesStart = len(c.Events)
	}
}
