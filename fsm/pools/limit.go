package pools

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// MaxLimits is the maximum number of limits in a pool.
const MaxLimits = 1000

// The values of a limit's Each, which says what it counts separately (rule W3). Without one, all count together.
const (
	EachPerson  = "person"
	EachMachine = "machine"
	EachGroup   = "group"
)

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

func normaliseLimit(field string, limit *fsmpb.Limit, p *Pool) error {
	who, err := groups.WhoOf(limit).Normalised(field + ".")
	who.Groups = slices.Compact(who.Groups)
	limit.Users = who.Users
	limit.Domains = who.Domains
	limit.Groups = who.Groups
	limit.Machines = who.Machines
	limit.Networks = who.Networks
	if err != nil {
		return err
	}
	switch {
	case limit.Product != "" && p.Product(limit.Product) == nil:
		return fmt.Errorf("%s.product: the pool has no product %.80q", field, limit.Product)
	case !slices.Contains([]string{"", EachPerson, EachMachine, EachGroup}, limit.Each):
		return fmt.Errorf("%s.each: %.80q is not person, machine or group", field, limit.Each)
	case limit.Each == EachGroup && (len(who.Groups) == 0 || len(who.Groups) != who.Len()):
		return fmt.Errorf("%s: a limit with each: group must name groups, and nothing else", field)
	case limit.Each == "" && who.Len() == 0:
		return fmt.Errorf("%s: it applies to nobody; name the users who share the limit, or add each: person", field)
	case limit.Uses > 0 && limit.Seats > 0:
		return fmt.Errorf("%s: a limit has either seats or uses", field)
	case limit.Uses > 0:
		return plain.CheckRange(field+".uses", limit.Uses, 1, signed.MaxQuantity)
	}
	return plain.CheckRange(field+".seats", limit.Seats, 1, signed.MaxQuantity)
}

// LimitCounter is one count of a limit: that of a user, a host or a group, or the only one.
type LimitCounter struct {
	*fsmpb.Limit
	Subject string // the user, host or group that is counted, or "" if the limit has only one counter
}

// Key returns the counter's key in tallies.
func (c LimitCounter) Key(p *Pool) string { return p.Name + "\x00" + c.Name + "\x00" + c.Subject }

// LimitCounters returns the counters that the requester's seats of a product go into. If several limits would count
// the same user, host or group for the same product, only the first applies. So "five seats for each administrator"
// makes an exception from a later "two seats for each person".
func (r *Requester) LimitCounters(product string) []LimitCounter {
	return r.appendCounters(make([]LimitCounter, 0, 4), product) // this is inlined, so the list can stay on the stack
}

func (r *Requester) appendCounters(list []LimitCounter, product string) []LimitCounter {
	add := func(limit *fsmpb.Limit, subject string) {
		if counter := (LimitCounter{limit, subject}); !slices.ContainsFunc(list, counter.isOverriddenBy) {
			list = append(list, counter)
		}
	}
	for _, limit := range r.Pool.Limits {
		if limit.Product != "" && limit.Product != product {
			continue
		}
		switch who := groups.WhoOf(limit); {
		case limit.Each == EachGroup:
			for _, name := range who.Groups {
				if r.InGroup(name) {
					add(limit, name)
				}
			}
		case who.Len() > 0 && !r.Matches(who):
		case limit.Each == EachPerson:
			add(limit, r.emailAddress())
		case limit.Each == EachMachine:
			add(limit, plain.ShortHostName(r.Machine))
		default:
			add(limit, "")
		}
	}
	return list
}

func (c LimitCounter) isOverriddenBy(earlier LimitCounter) bool {
	return c.Each != "" && c.Each == earlier.Each && c.Product == earlier.Product && c.Subject == earlier.Subject
}

// CountsAlike reports whether two definitions of a pool put every seat into the same counters.
func CountsAlike(old, next *Pool) bool {
	if len(old.Limits)+len(next.Limits) == 0 {
		return true
	}
	return old.Domain() == next.Domain() && old.TrustsCaller() == next.TrustsCaller() &&
		slices.EqualFunc(old.Limits, next.Limits, func(a, b *fsmpb.Limit) bool { return proto.Equal(a, b) })
}
