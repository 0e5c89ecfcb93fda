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
	// Done is true if the command changed something.
	Done bool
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
			refs = append(refs, Reference{Pool: c.Pool, User: c.User, Lease: c.Lease, Ticket: c.Ticket, Done: true})
		}
		for _, changedPool := range slices.Concat(d.Outcome.GetWatched(), d.Outcome.GetFollowed()) {
			refs = append(refs, Reference{Pool: changedPool.Pool.GetName(), Done: true})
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
		refs = append(refs, Reference{Lease: id, Done: true})
	}
	for _, id := range slices.Concat(expired.Offers, expired.Tickets) {
		refs = append(refs, Reference{Ticket: id, Done: true})
	}
	return refs
}

// referenceOf combines what a command names with what its outcome names. Where both name a pool, a lease or a ticket,
// the outcome takes precedence.
func referenceOf(d Decision) Reference {
	ref := commandReference(d.Body)
	o := d.Outcome
	ref.Done = o.GetRefusal() == nil && !o.GetLeaseEnded().GetAlready()
	request := seats.AskOf(d.Body, o)
	// A request for which no pool was found still has a user.
	ref.User = request.GetUser()
	ref.setPoolAndUser(request.GetPool(), request.GetUser())
	changedPool := o.GetPool().GetPool()
	ref.setPoolAndUser(changedPool.GetPool().GetName(), "")
	if x := o.GetLease().GetLease(); x != nil {
		ref.Lease = x.Id
		ref.setPoolAndUser(x.Pool, x.User)
	}
	if x := o.GetTicket().GetTicket(); x != nil {
		ref.Ticket = x.Id
		ref.setPoolAndUser(x.Ask.GetPool(), x.Ask.GetUser())
	}
	if x := o.GetLeaseEnded(); x != nil {
		ref.Lease = x.Lease
	}
	// A refusal names its pool in one of two facts.
	for _, f := range o.GetRefusal().GetFacts() {
		if f.Name == "pool" || f.Name == "definition" {
			ref.setPoolAndUser(f.GetText(), ref.User)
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

// setPoolAndUser sets both, unless the pool is empty.
func (ref *Reference) setPoolAndUser(pool, user string) {
	if pool != "" {
		ref.Pool, ref.User = pool, user
	}
}

// accountsOf returns the names of the accounts that a decision names, renames or blocks.
func accountsOf(d Decision) (names []string) {
	for _, r := range Renames(d) {
		names = append(names, r.Name, r.NewName)
	}
	names = append(names, d.Outcome.GetSynced().GetMissing()...)
	for _, step := range append(d.Outcome.GetExpired().GetDormant(), d.Outcome.GetDormant()) {
		names = append(names, step.GetNames()...)
	}
	for _, step := range slices.Concat(d.Outcome.GetExpired().GetWaiting(), d.Outcome.GetExpired().GetActivated()) {
		names = append(names, step.Names...)
	}
	if d.Body == nil {
		return names
	}
	// Commands such as create_account and block_account have the account in their field "name".
	m := d.Body.ProtoReflect()
	kind := oneofField(m)
	if strings.HasSuffix(string(kind.Name()), "_account") {
		if account, ok := m.Get(kind).Message().Interface().(interface{ GetName() string }); ok {
			names = append(names, account.GetName())
		}
	}
	return names
}
