package report

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
)

// sharesPerSeat is the unit in which the people on a shared seat split it. It is divisible by all numbers up to 16.
const sharesPerSeat = 720_720 << 10

type consumer struct {
	product string
	events.Payer
}

// consumption is what a consumer has in use, and the meter that it runs.
type consumption struct {
	shares       int64
	meter        *meter
	reservations uint64 // a mask of the product's reservations that the consumer matches
}

// account is an entry of a seat time page. For a reservation, groups is its name, and user is set if the reservation
// is for a single person.
type account struct {
	kind                                             events.Kind
	product, user, costCentre, groups, claimedGroups string
}

// meter adds up the seat time of an account.
type meter struct {
	shares       int64
	seatMs       float64
	countedUntil time.Time
}

// addUsage splits a change of usage evenly among the people who share the seats.
func (b *dayBuilder) addUsage(pool *poolDay, event *events.Event) {
	payersOf := map[events.Person]int64{}
	for _, payer := range event.Payers {
		payersOf[payer.Person]++
	}
	for _, payer := range event.Payers {
		who := consumer{event.Product, payer}
		used := pool.consumers[who]
		if used == nil {
			used = new(consumption)
			used.meter, used.reservations = b.meterOf(pool, who)
			pool.consumers[who] = used
			login := person.Login(who.User)
			if b.consumersByLogin[login] == nil {
				b.consumersByLogin[login] = map[poolConsumer]bool{}
			}
			b.consumersByLogin[login][poolConsumer{pool, who}] = true
		}
		shares := sharesPerSeat / int64(len(payersOf)) / payersOf[payer.Person] * event.Seats
		used.shares += shares
		used.meter.seatMs += float64(event.PartitionSeatMs)
		b.consume(pool, who, shares, event.At)
	}
}

// addShares runs a meter up to a moment, leaving out the gaps in the history, and then changes what it counts.
func (b *dayBuilder) addShares(m *meter, shares int64, at time.Time) {
	from := core.Later(m.countedUntil, b.From).UnixMilli()
	ms := at.UnixMilli() - from
	for _, gap := range b.gaps {
		ms -= max(0, min(gap[1].UnixMilli(), at.UnixMilli())-max(gap[0].UnixMilli(), from))
	}
	m.seatMs += float64(m.shares) / sharesPerSeat * float64(max(ms, 0))
	m.countedUntil = core.Later(m.countedUntil, at)
	m.shares += shares
}

// consume changes what a consumer's meter counts, and assigns the product's seats to its reservations anew (rule P7).
//
//nolint:gosec // G115: the shares of a quantity are below 2^63
func (b *dayBuilder) consume(pool *poolDay, who consumer, shares int64, at time.Time) {
	used := pool.consumers[who]
	b.addShares(used.meter, shares, at)
	if used.reservations == 0 {
		return
	}

	inUse := pool.reservable[who.product]
	inUse[used.reservations] += shares
	if inUse[used.reservations] == 0 {
		delete(inUse, used.reservations)
	}

	var assignment pools.Assignment
	reservations := pool.rules().Product(who.product).Reservations
	for i, reservation := range reservations {
		assignment.Idle[i] = reservation.Seats * sharesPerSeat
	}
	for _, mask := range slices.Sorted(maps.Keys(inUse)) {
		assignment.Add(mask, uint64(max(inUse[mask], 0)))
	}
	for i, reservation := range reservations {
		m := core.Entry(&pool.meters, accountOf(events.ReservationUsed, who.product, reservation))
		b.addShares(m, int64(reservation.Seats*sharesPerSeat-assignment.Idle[i])-m.shares, at)
	}
}

// meterOf returns the meter of a consumer's account, and a mask of their reservations.
func (b *dayBuilder) meterOf(pool *poolDay, who consumer) (own *meter, reservations uint64) {
	verified := slices.Concat(splitGroups(who.VerifiedGroups), b.storedGroupsOf(pool, who.Payer))
	own = core.Entry(&pool.meters, account{
		events.SeatTimeUsed, who.product, who.User, who.CostCentre, events.JoinGroups(verified), who.ClaimedGroups,
	})
	groupList := groupsIn(pool.rules().TrustsCaller(), verified, splitGroups(who.ClaimedGroups))
	isOwnGroup := func(name string) bool {
		return slices.ContainsFunc(groupList, func(own string) bool { return plain.Lower(own) == plain.Lower(name) })
	}
	list := pool.rules().Product(who.product).GetReservations()
	if len(list) > pools.MaxReservations {
		return own, 0 // only a damaged audit file has so many
	}
	for i, reservation := range list {
		members := groups.WhoOf(reservation)
		members.Groups = nil
		if slices.ContainsFunc(reservation.Groups, isOwnGroup) || pool.requester(who.Payer).Matches(members) {
			reservations |= 1 << i
		}
	}
	return own, reservations
}

func accountOf(kind events.Kind, product string, reservation *fsmpb.Reservation) account {
	key := account{kind: kind, product: product, groups: reservation.Name}
	if len(reservation.Users) == 1 {
		key.user = reservation.Users[0]
	}
	return key
}

// restartMeters begins to count anew, for another day or under another definition of the pool.
func (b *dayBuilder) restartMeters(pool *poolDay, at time.Time) {
	pool.meters = map[account]*meter{}
	pool.reservable = map[string]map[uint64]int64{}
	for _, product := range pool.rules().Products {
		if len(product.Reservations) > 0 {
			pool.reservable[product.Name] = map[uint64]int64{}
		}
		for _, reservation := range product.Reservations {
			shares := int64(reservation.Seats&core.Mask48) * sharesPerSeat
			if !pool.definition.PoolDeleted {
				reserved := accountOf(events.SeatsReserved, product.Name, reservation)
				pool.meters[reserved] = &meter{shares: shares, countedUntil: at}
			}
		}
	}
	for who, used := range pool.consumers {
		used.meter, used.reservations = new(meter), 0
		b.reassign(pool, who, at)
	}
}

// reassign moves a consumer's seats to the meters that apply from a moment on.
func (b *dayBuilder) reassign(pool *poolDay, who consumer, at time.Time) {
	used := pool.consumers[who]
	if used.shares == 0 {
		login := person.Login(who.User)
		delete(pool.consumers, who)
		delete(b.consumersByLogin[login], poolConsumer{pool, who})
		if len(b.consumersByLogin[login]) == 0 {
			delete(b.consumersByLogin, login)
		}
		return
	}
	b.consume(pool, who, -used.shares, at)
	used.meter, used.reservations = b.meterOf(pool, who)
	b.consume(pool, who, used.shares, at)
}

// encodeSeatTime returns a copy of a pool's seat time page, with what its meters have counted up to a moment.
func (b *dayBuilder) encodeSeatTime(pool *poolDay, until time.Time) []byte {
	encoded := slices.Clone(pool.pages[dayrecord.SeatTimePage])
	for key := range pool.meters {
		encoded = b.appendMeter(encoded, pool, key, until)
	}
	return encoded
}

// appendMeter encodes what a meter has counted up to a moment. The event has the last time at which the meter ran,
// which says whose name the account's user was.
func (b *dayBuilder) appendMeter(encoded []byte, pool *poolDay, key account, until time.Time) []byte {
	m := pool.meters[key]
	b.addShares(m, 0, until)
	ms := int64(m.seatMs + 0.5)
	if ms <= 0 {
		return encoded
	}

	pool.products[key.product] = true
	checkout := &fsmpb.Checkout{
		Product: key.product, User: key.user, CostCentre: key.costCentre,
		Groups: splitGroups(key.claimedGroups), VouchedGroups: splitGroups(key.groups),
	}
	at := core.Later(b.date, until.Add(-time.Millisecond))
	return dayrecord.AppendEvent(encoded, b.date, &events.Event{Kind: key.kind, At: at, Seats: ms, Checkout: checkout})
}

func splitGroups(joined string) []string {
	return strings.FieldsFunc(joined, func(r rune) bool { return r == '\n' })
}

// groupsIn returns the groups that a pool's access rules accept for a caller (rule W2).
func groupsIn(trustsCaller bool, verified, claimed []string) []string {
	if trustsCaller {
		return slices.Concat(verified, claimed)
	}
	return verified
}

func (p *poolDay) rules() *pools.Pool { return rulesOf(p.definition.Definition) }

// requester returns a payer as the pool's access rules see them. It can't match a list of groups.
func (p *poolDay) requester(payer events.Payer) *pools.Requester {
	var noState *pools.Tables
	checkout := &fsmpb.Checkout{User: payer.User, Machine: payer.Host, Ip: payer.IP, Logins: true}
	return noState.RequesterOf(p.rules(), checkout)
}
