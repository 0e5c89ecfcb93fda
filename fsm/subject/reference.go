package subject

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/trail"
)

// Reference is a pool, user, lease or ticket that an audit row is about. Fields that the row doesn't give are
// zero, and users are spelt as in the row.
type Reference struct {
	Pool, User    string
	Lease, Ticket uint64
	// Changed is true if the command changed something.
	Changed bool
}

// References returns everything by which a search can find a row: its seats, the accounts that it names, renames or
// blocks, and the person who signed in to send it.
func References(w *trail.Write) ([]Reference, error) {
	decisions, err := Decisions(w)
	if err != nil {
		return nil, err
	}
	refs := SeatReferences(decisions)
	command := decisions[0] // any further decisions are for the items of a bulk command
	people := append(accountsOf(command), command.Outcome.ActorName, command.Body.GetBlockPerson().GetUser())
	for _, name := range people {
		if name != "" {
			refs = append(refs, Reference{User: name})
		}
	}
	return refs, nil
}

// SeatReferences returns the pools, leases and tickets that a row's decisions are about. A decision is a command with
// its outcome.
func SeatReferences(decisions []Decision) (refs []Reference) {
	for _, d := range decisions {
		changes := seats.SeatChanges(d.Outcome)
		for _, c := range changes {
			refs = append(refs, Reference{Pool: c.Pool, User: c.User, Lease: c.Lease, Ticket: c.Ticket, Changed: true})
		}
		// A command can also change monitored pools (Watched), and pools that follow their contracts (Followed).
		for _, changedPool := range slices.Concat(d.Outcome.GetWatched(), d.Outcome.GetFollowed()) {
			refs = append(refs, Reference{Pool: changedPool.Pool.GetName(), Changed: true})
		}
		expired := d.Outcome.GetExpired()
		switch {
		case d.Outcome.GetBulk() != nil:
			// Each item of the bulk is a decision of its own.
		case expired != nil:
			if len(changes) == 0 {
				refs = appendExpiredReferences(refs, expired)
			}
		default:
			// The seat changes, if there are any, already cover the command's lease or ticket.
			ref := referenceOf(d)
			hasLeaseOrTicket := ref.Lease != 0 || ref.Ticket != 0
			if len(changes) == 0 || !hasLeaseOrTicket {
				refs = append(refs, ref)
			}
		}
	}
	return refs
}

// appendExpiredReferences appends the ids of the expired leases and tickets. Rows from before revision 4 of the rules
// have only these ids, and no seat changes.
func appendExpiredReferences(refs []Reference, expired *fsmpb.Expired) []Reference {
	for _, id := range expired.Leases {
		refs = append(refs, Reference{Lease: id, Changed: true})
	}
	for _, id := range slices.Concat(expired.Offers, expired.Tickets) {
		refs = append(refs, Reference{Ticket: id, Changed: true})
	}
	return refs
}

// referenceOf combines what a command names with what its outcome names. Where both name a pool, a lease or a ticket,
// the outcome takes precedence.
func referenceOf(d Decision) Reference {
	ref := commandReference(d.Body)
	o := d.Outcome
	leaseHadAlreadyEnded := o.GetLeaseEnded().GetAlready()
	ref.Changed = o.GetRefusal() == nil && !leaseHadAlreadyEnded
	request := seats.AskOf(d.Body, o)
	ref.User = request.GetUser()
	ref.Pool = cmp.Or(request.GetPool(), ref.Pool)
	changedPool := o.GetPool().GetPool()
	ref.overrideIfPoolNamed(changedPool.GetPool().GetName(), "")
	if x := o.GetLease().GetLease(); x != nil {
		ref.Lease = x.Id
		ref.overrideIfPoolNamed(x.Pool, x.User)
	}
	if x := o.GetTicket().GetTicket(); x != nil {
		ref.Ticket = x.Id
		ref.overrideIfPoolNamed(x.Ask.GetPool(), x.Ask.GetUser())
	}
	if x := o.GetLeaseEnded(); x != nil {
		ref.Lease = x.Lease
	}
	// A refusal names its pool in the fact "pool", or in "definition" if the command defines several pools.
	for _, f := range o.GetRefusal().GetFacts() {
		namesPool := f.Name == "pool" || f.Name == "definition"
		if namesPool && f.GetText() != "" {
			ref.Pool = f.GetText()
		}
	}
	return ref
}

// commandReference returns the pool, lease or ticket that a command names.
func commandReference(body *fsmpb.Body) Reference {
	return Reference{
		Pool: cmp.Or(
			body.GetConvertProject().GetPool(),
			body.GetPutPool().GetPool().GetName(),
			body.GetActivatePool().GetPool(),
			body.GetDeletePool().GetPool(),
		),
		Lease: cmp.Or(
			body.GetRenew().GetLease(),
			body.GetCheckIn().GetLease(),
			body.GetRevoke().GetLease(),
		),
		Ticket: cmp.Or(
			body.GetKeepTicket().GetTicket(),
			body.GetClaimOffer().GetTicket(),
			body.GetLeaveQueue().GetTicket(),
		),
	}
}

// overrideIfPoolNamed takes the pool and the user from a part of an outcome. It ignores a part that names no pool, such
// as the lease in the outcome of a renewal.
func (ref *Reference) overrideIfPoolNamed(pool, user string) {
	if pool != "" {
		ref.Pool, ref.User = pool, user
	}
}

// accountsOf returns the names of the accounts that a decision names, renames or blocks.
func accountsOf(d Decision) (names []string) {
	for _, r := range Renames(d) {
		names = append(names, r.Name, r.NewName)
	}
	// These accounts were blocked because the directory no longer lists them, or because they were dormant.
	names = append(names, d.Outcome.GetSynced().GetMissing()...)
	expired := d.Outcome.GetExpired()
	for _, batch := range append(expired.GetDormant(), d.Outcome.GetDormant()) {
		names = append(names, batch.GetNames()...)
	}
	// These accounts lost their license at the end of a trial, or got one after waiting.
	for _, batch := range slices.Concat(expired.GetWaiting(), expired.GetActivated()) {
		names = append(names, batch.Names...)
	}
	if name, ok := accountNamedByCommand(d.Body); ok {
		names = append(names, name)
	}
	return names
}

// accountNamedByCommand returns the field "name" of a command whose kind ends in _account, such as create_account or
// block_account. body is nil if the audit trail has not kept it.
func accountNamedByCommand(body *fsmpb.Body) (name string, ok bool) {
	if body == nil {
		return "", false
	}
	message := body.ProtoReflect()
	kind := oneofField(message)
	if !strings.HasSuffix(string(kind.Name()), "_account") {
		return "", false
	}
	command := message.Get(kind).Message().Interface()
	named, ok := command.(interface{ GetName() string })
	if !ok {
		return "", false
	}
	return named.GetName(), true
}
