package report

import (
	"cmp"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/report/events"
)

// A report counts each person under their address (rule R6). Day records keep the names as they were sent, so a login
// domain that is set today also applies to the past.

func rulesOf(record *fsmpb.PoolRecord) *pools.Pool {
	return &pools.Pool{Pool: record.Pool, CompanyDomain: person.Domain(record.CompanyDomain)}
}

// domainOf returns today's login domain for an earlier definition of a pool, which may have been deleted since.
func (s Source) domainOf(past *fsmpb.PoolRecord) person.Domain {
	if present := s.pools[past.Pool.Name]; present != nil && present.Id == past.Id {
		return rulesOf(present).Domain()
	}
	pool := rulesOf(past)
	if s.State != nil {
		pool.CompanyDomain = s.State.LoginDomainOf(s.State.CustomerOf(pool.Contract))
	}
	return pool.Domain()
}

func addressOf(domain person.Domain, user string) string {
	if user == "" || user == pools.UnnamedUser {
		return user
	}
	return domain.Address(user)
}

// sentNames maps each name in a report's requests to the address that it stands for, or to itself if there are several.
type sentNames map[string]string

// resolve replaces the user of an event with their address, and remembers what was sent.
func (n sentNames) resolve(domain person.Domain, event *events.Event) {
	sent := event.User
	event.User = addressOf(domain, sent)
	event.Checkout.User = event.User

	switch {
	case event.Kind == events.SeatsReserved, event.Kind == events.ReservationUsed, !person.IsAddress(event.User):
	case cmp.Or(n[sent], event.User) == event.User:
		n[sent] = event.User
	default:
		n[sent] = sent
	}
}

// shown returns the login of somebody who has sent nothing else, unless a namesake has it too, and else the address.
func (n sentNames) shown(address string) string {
	if login := person.Login(address); n[address] == "" && n[login] == address {
		return login
	}
	return address
}

// personAt returns the name to show for a user. A pseudonym always comes from the address.
func (s Source) personAt(address, shown string, at time.Time) string {
	if pseudonym := s.nameAt("person", address, at); pseudonym != address {
		return pseudonym
	}
	return shown
}
