package pools

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// A contract's terms say which sessions may share a seat, and how soon an idle seat may be reclaimed. A pool has
// settings for both, which may be stricter than the terms, but not more generous.

// The shortest and the longest time after which a pool takes an idle seat back, in seconds.
const (
	MinIdle = base.MinTTL
	MaxIdle = signed.MaxIdleMinutes * 60
)

// eachSession is the pool setting that gives each session (a running program) its own seat. A pool can't use
// signed.SeatSession for this, because that value is empty, and an empty setting leaves the choice to the contract.
const eachSession = "session"

// Sharing says which sessions share a seat (rule H1). The zero value gives each its own.
type Sharing struct {
	Kind            signed.SeatKind
	SessionsPerSeat uint32 // 0 for any number
}

func (x Sharing) stricter(y Sharing) Sharing {
	if x.Kind == signed.SeatSession || y.Kind == signed.SeatSession {
		return Sharing{}
	}
	kind := x.Kind
	if x.Kind != y.Kind {
		// Sharing by person and sharing by machine both allow one person on one machine to share a seat.
		kind = signed.SeatPersonMachine
	}
	// 0 is unlimited, so each limit stands in for the other.
	sessions := min(cmp.Or(x.SessionsPerSeat, y.SessionsPerSeat), cmp.Or(y.SessionsPerSeat, x.SessionsPerSeat))
	return Sharing{kind, sessions}
}

// String describes the sharing for a refusal.
func (x Sharing) String() string {
	units := map[signed.SeatKind]string{
		signed.SeatSession:       "session",
		signed.SeatPersonMachine: "person on a machine",
		signed.SeatPerson:        "person",
		signed.SeatMachine:       "machine",
	}
	text := "a seat for each " + units[x.Kind]
	if x.SessionsPerSeat > 0 {
		text += fmt.Sprintf(" with up to %d sessions", x.SessionsPerSeat)
	}
	return text
}

func (t *Tables) terms(p *Pool, product string) signed.Terms {
	terms := t.DefiningContract(p, product).Doc.Terms[product]
	if len(p.MoreContracts) > 0 {
		// Seats move between contracts, so the longest of their idle times holds for all (rule U1).
		for _, c := range t.ContractsOfPool(p) {
			if !c.HasEnded(t.Now) {
				terms.IdleMinutes = max(terms.IdleMinutes, c.Doc.Terms[product].IdleMinutes)
			}
		}
	}
	return terms
}

func configuredSharing(terms signed.Terms, product *fsmpb.PoolProduct) Sharing {
	if product.GetSeat() == eachSession {
		return Sharing{}
	}
	kind := cmp.Or(signed.SeatKind(product.GetSeat()), terms.Seat)
	return Sharing{kind, cmp.Or(product.GetSessions(), terms.Sessions)}
}

// SharingOf returns the stricter of the pool's setting and the terms, which a revision may have changed (rule H2).
func (t *Tables) SharingOf(p *Pool, product string) Sharing {
	terms := t.DefiningContract(p, product).Doc.Terms[product]
	allowed := Sharing{terms.Seat, terms.Sessions}
	return allowed.stricter(configuredSharing(terms, p.Product(product)))
}

// IdleAfter returns the seconds after which a seat counts as idle, or 0 if the pool takes none back (rule L1). It is
// never below the vendor's minimum.
func (t *Tables) IdleAfter(p *Pool, product string) uint32 {
	configured := p.configuredIdle(product)
	if configured == 0 {
		return 0
	}
	return max(configured, t.terms(p, product).IdleMinutes*60)
}

func (p *Pool) configuredIdle(product string) uint32 {
	return cmp.Or(p.Product(product).GetIdleAfter(), p.IdleAfter)
}

// TermsRefusal refuses a pool that is more generous than its contract (rules H2, L1). It checks only the settings that
// differ from old, which is nil for a new pool. So a pool can still be edited after the vendor has tightened the terms.
func (t *Tables) TermsRefusal(old, next *Pool) *fsmpb.Refusal {
	for _, product := range next.Products {
		idle := next.configuredIdle(product.Name)
		var oldProduct *fsmpb.PoolProduct
		var oldIdle uint32
		if old != nil {
			oldProduct = old.Product(product.Name)
			oldIdle = old.configuredIdle(product.Name)
		}
		sharingChanged := product.Seat != oldProduct.GetSeat() || product.Sessions != oldProduct.GetSessions()
		if !sharingChanged && idle == oldIdle {
			continue
		}

		terms := t.terms(next, product.Name)
		refusal := func(field, asked, allowed string) *fsmpb.Refusal {
			return refusals.New(refusals.TermsExceeded,
				"contract", next.Contract, "product", product.Name, "field", field, "asked", asked, "allowed", allowed)
		}
		configured := configuredSharing(terms, product)
		allowed := Sharing{terms.Seat, terms.Sessions}
		if sharingChanged && allowed.stricter(configured) != configured {
			return refusal("seat and sessions", configured.String(), allowed.String())
		}
		if minimum := terms.IdleMinutes * 60; idle != oldIdle && idle != 0 && idle < minimum {
			asked := fmt.Sprintf("an idle time of %d s", idle)
			return refusal("idle_after", asked, fmt.Sprintf("no less than %d s", minimum))
		}
	}
	return nil
}

func checkSeatTerms(p *fsmpb.Pool) error {
	err := checkIdleSetting("idle_after", p.IdleAfter)
	hasIdleTime := p.IdleAfter != 0
	kinds := []signed.SeatKind{"", eachSession, signed.SeatPersonMachine, signed.SeatPerson, signed.SeatMachine}
	for _, product := range p.Products {
		field, kind := "products."+product.GetName(), signed.SeatKind(product.GetSeat())
		err = cmp.Or(err,
			checkIdleSetting(field+".idle_after", product.GetIdleAfter()),
			plain.CheckRange(field+".sessions", uint64(product.GetSessions()), 0, signed.MaxSessions),
			plain.ErrorIf(kind == eachSession && product.Sessions != 0,
				"%s.sessions: each session has its own seat; leave sessions out", field),
			plain.ErrorIf(!slices.Contains(kinds, kind),
				"%s.seat: %.40q is not one of session, person_machine, person, machine", field, kind))
		hasIdleTime = hasIdleTime || product.GetIdleAfter() != 0
	}
	return cmp.Or(err, plain.ErrorIf(p.IdleAlways && !hasIdleTime,
		"idle_always: it requires idle_after, the time that a seat may be idle"))
}

func checkIdleSetting(field string, seconds uint32) error {
	if seconds == 0 {
		return nil
	}
	return plain.CheckRange(field, uint64(seconds), MinIdle, MaxIdle)
}
