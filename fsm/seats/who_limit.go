package seats

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// A pool's limits cap the seats of a user, a host or a group (rule W3). A limit has one counter for each of its
// subjects: "two seats for each person" has a counter for each user. Tables.Tallies stores the counters' values. This
// file validates limits, and finds the counters that apply to a request.

// MaxLimits is the maximum number of limits in a pool.
const MaxLimits = 1000

// The values of a limit's Each, which says what the limit counts separately (rule W3). Without one, the limit
// counts everybody whom it names together.
const (
	EachPerson  = "person"
	EachMachine = "machine"
	EachGroup   = "group"
)

// normaliseLimits validates a pool's limits, and normalises them in place.
func normaliseLimits(p *fsmpb.Pool) error {
	if err := plain.CheckRange("number of limits", uint64(len(p.Limits)), 0, MaxLimits); err != nil {
		return err
	}
	for i, limit := range p.Limits {
		if err := signed.CheckName("limits.name", limit.GetName()); err != nil {
			return err
		}
		if slices.ContainsFunc(p.Limits[:i], func(y *fsmpb.Limit) bool { return y.Name == limit.Name }) {
			return fmt.Errorf("limits: %s appears twice", limit.Name)
		}
		if err := normaliseLimit("limits."+limit.Name, limit, &Pool{Pool: p}); err != nil {
			return err
		}
	}
	return nil
}

// normaliseLimit validates one limit, and normalises its lists of names in place. Errors begin with field.
func normaliseLimit(field string, limit *fsmpb.Limit, p *Pool) error {
	who, err := WhoOf(limit).normalised(field + ".")
	who.Groups = slices.Compact(who.Groups)
	limit.Users = who.Users
	limit.Domains = who.domains
	limit.Groups = who.Groups
	limit.Machines = who.Machines
	limit.Networks = who.networks
	if err != nil {
		return err
	}
	namesOnlyGroups := len(who.Groups) > 0 && len(who.Groups) == who.Len()
	switch {
	case limit.Product != "" && p.Product(limit.Product) == nil:
		return fmt.Errorf("%s.product: the pool has no product %.80q", field, limit.Product)
	case !slices.Contains([]string{"", EachPerson, EachMachine, EachGroup}, limit.Each):
		return fmt.Errorf("%s.each: %.80q is not person, machine or group", field, limit.Each)
	case limit.Each == EachGroup && !namesOnlyGroups:
		return fmt.Errorf("%s: a limit with each: group must name groups, and nothing else", field)
	case limit.Each == "" && who.Len() == 0:
		return fmt.Errorf("%s: it applies to nobody; name the users who share the limit, or add each: person", field)
	}
	return plain.CheckRange(field+".seats", limit.Seats, 1, signed.MaxQuantity)
}

// LimitCounter is one count of a limit: that of a user, a host or a group, or the only one.
type LimitCounter struct {
	*fsmpb.Limit
	// subject is the user, host or group that is counted, or "" if the limit has only one counter.
	subject string
}

// Key returns the counter's key in Tallies.
func (c LimitCounter) Key(p *Pool) string { return p.Name + "\x00" + c.Name + "\x00" + c.subject }

// countsSame reports whether the counter counts the same seats as another limit would count for a subject.
func (c LimitCounter) countsSame(x *fsmpb.Limit, subject string) bool {
	return c.Each == x.Each && c.Product == x.Product && c.subject == subject
}

// LimitCounters returns the counters that the requester's seats of a product go into. If several limits would count
// the same user, host or group for the same product, only the first applies. So "five seats for each administrator"
// makes an exception from a later "two seats for each person".
func (r *Requester) LimitCounters(product string) (list []LimitCounter) {
	add := func(limit *fsmpb.Limit, subject string) {
		same := func(earlier LimitCounter) bool { return earlier.countsSame(limit, subject) }
		overridden := limit.Each != "" && slices.ContainsFunc(list, same)
		if !overridden {
			list = append(list, LimitCounter{limit, subject})
		}
	}
	for _, limit := range r.Pool.Limits {
		switch who := WhoOf(limit); {
		case limit.Product != "" && limit.Product != product:
			// The limit is for another product.
		case limit.Each == EachGroup:
			for _, name := range who.Groups {
				if r.InGroup(name) {
					add(limit, name)
				}
			}
		case who.Len() > 0 && !r.Matches(who):
			// The limit is for other users.
		case limit.Each == EachPerson:
			add(limit, r.emailAddress())
		case limit.Each == EachMachine:
			add(limit, ShortHostName(r.machine))
		default:
			add(limit, "")
		}
	}
	return list
}
