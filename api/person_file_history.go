package api

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// This file writes the history in the export of one person's data: the audit entries about that person, without other
// people's data. If the caller is one of several customers on a vendor's cluster, it gets only its own entries.

// writeHistory adds the audit entries about the person. It returns the ranges of entries that this node
// doesn't have.
func (f *personFile) writeHistory() []apiv1.AuditRange {
	missing := []apiv1.AuditRange{}
	last := uint64(0)
	err := auditdir.Walk(f.auditDir, 0, func(entry *trail.Write, _ *auditfile.Hash) bool {
		if entry.FirstSeq() > last+1 {
			missing = append(missing, apiv1.AuditRange{From: last + 1, To: entry.FirstSeq() - 1})
		}
		last = entry.Seq
		if part := f.customerPart(entry); part != nil {
			f.writeIfAboutPerson(part)
		}
		keepWalking := f.yieldWithSpaces() == nil && last < f.lastSeq
		return keepWalking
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
	renewedLease := subject.Reference{Lease: body.GetRenew().GetLease()}
	if f.ownSeats[renewedLease] {
		return entry
	}
	return nil
}

// writeIfAboutPerson writes an entry if the person sent it, owns one of its leases or tickets, or is named in it.
func (f *personFile) writeIfAboutPerson(entry *trail.Write) {
	sentByPerson := slices.Contains(f.tokenActors, entry.Actor())
	hasOwnSeat := f.trackOwnSeats(entry)
	if sentByPerson || hasOwnSeat || f.namesPerson(entry) {
		f.writeEntry(entry)
	}
}

// namesPerson reports whether the person's name is in an entry. EraseRow returns a changed copy if it is, and otherwise
// the entry itself.
func (f *personFile) namesPerson(entry *trail.Write) bool {
	return f.redactor.EraseRow(entry) != entry
}

// trackOwnSeats adds the person's leases and tickets in an entry to ownSeats. It reports whether the entry refers to
// any of ownSeats.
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

// writeEntry writes an audit entry with its command and outcome.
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

// trimOutcome removes what is not about the person from a command's outcome: the cluster's bookkeeping, changes of
// pools, and other people's seats.
func (f *personFile) trimOutcome(outcome *fsmpb.Outcome) {
	outcome.Index = 0
	outcome.Term = 0
	outcome.Rules = 0
	outcome.Watched = nil  // changes of monitored pools
	outcome.Followed = nil // changes of pools that follow their contracts
	for _, item := range append([]*fsmpb.Outcome{outcome}, outcome.GetBulk().GetOutcomes()...) {
		isOtherPerson := func(c *fsmpb.SeatChange) bool { return !f.isPerson(c.User) }
		item.SeatChanges = slices.DeleteFunc(seats.SeatChanges(item), isOtherPerson)
	}
}
