package sale

import (
	"cmp"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/fsm/signed"
)

const (
	defaultOfflineDays = 30
	// MovesPerSeat is how many moves a year each seat brings, unless an order states their number.
	MovesPerSeat = 3
	oneDay       = 24 * time.Hour
)

// terms has the custom values and the other terms of an order under one kind of key, because all are inherited alike.
type terms map[string]string

const valuePrefix = "value."

const graceKey, offlineKey, movesKey, updatesKey = "grace-days", "offline-days", "moves", "updates-until"

func flatten(t signed.OrderTerms) terms {
	flat := terms{}
	for name, value := range t.Values {
		flat[valuePrefix+name] = value
	}
	for key, n := range map[string]*uint32{graceKey: t.GraceDays, offlineKey: t.OfflineDays, movesKey: t.Moves} {
		if n != nil {
			flat[key] = strconv.FormatUint(uint64(*n), 10)
		}
	}
	if !t.UpdatesUntil.IsZero() {
		flat[updatesKey] = t.UpdatesUntil.Format(time.RFC3339)
	}
	return flat
}

func (t terms) unflatten() signed.OrderTerms {
	out := signed.OrderTerms{
		GraceDays: t.number(graceKey), OfflineDays: t.number(offlineKey), Moves: t.number(movesKey),
	}
	out.UpdatesUntil, _ = time.Parse(time.RFC3339, t[updatesKey]) // zero if it isn't stated
	for key, value := range t {
		if name, isValue := strings.CutPrefix(key, valuePrefix); isValue {
			out.Values = terms(out.Values).with(terms{name: value})
		}
	}
	return out
}

func (t terms) number(key string) *uint32 {
	n, err := strconv.ParseUint(t[key], 10, 32)
	if err != nil {
		return nil
	}
	return new(uint32(n))
}

// with returns a copy in which the stated terms have replaced those of t.
func (t terms) with(stated terms) terms {
	sum := terms{}
	maps.Copy(sum, t)
	maps.Copy(sum, stated)
	return sum
}

func (t terms) graceDays() uint32 { return *cmp.Or(t.number(graceKey), new(uint32)) }

// fill sets the terms of a period that has its seats. borrow is what the contract says about borrowing. Orders can
// change that only if it is for activated computers.
func (t terms) fill(p *signed.Period, borrow *signed.BorrowTerms) {
	stated := t.unflatten()
	maps.DeleteFunc(stated.Values, func(_, value string) bool { return value == "" })
	if len(stated.Values) > 0 {
		p.Values = stated.Values
	}
	if stated.UpdatesUntil.Before(Never) {
		p.UpdatesUntil = stated.UpdatesUntil
	}
	p.GraceDays, p.Borrow = t.graceDays(), borrow
	if isForActivation(borrow) {
		p.Borrow = &signed.BorrowTerms{
			Days:        *cmp.Or(stated.OfflineDays, new(uint32(defaultOfflineDays))),
			EarlyReturn: borrow.EarlyReturn,
			Moves:       cmp.Or(stated.Moves, new(usualMoves(p.Seats))),
		}
	}
}

// termsOf is the reverse of fill.
func termsOf(p signed.Period) signed.OrderTerms {
	t := signed.OrderTerms{Values: p.Values, UpdatesUntil: p.UpdatesUntil, GraceDays: &p.GraceDays}
	if isForActivation(p.Borrow) {
		t.OfflineDays = &p.Borrow.Days
		if *p.Borrow.Moves != usualMoves(p.Seats) {
			t.Moves = p.Borrow.Moves
		}
	}
	return t
}

func isForActivation(borrow *signed.BorrowTerms) bool { return borrow != nil && borrow.Moves != nil }

func usualMoves(seats uint64) uint32 {
	return uint32(min(max(seats, 1), signed.MaxQuantity)) * MovesPerSeat
}
