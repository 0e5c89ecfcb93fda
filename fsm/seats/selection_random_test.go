package seats_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// matchingRun is a random history of a lab, whose offers are compared with a search through all assignments.
type matchingRun struct {
	*lab
	met     map[string]bool
	windows []*fsmpb.Maintenance
	backup  []byte
	jobs    map[uint64][]string // the names of the rigs that each lease was granted
}

const rigsPerUser = 3

func (m *matchingRun) checkout(t *rapid.T) {
	body := selecting(drawSelection(t), Pick[uint64](t, "count", 1, 1, 1, 2, 3))
	ask := body.GetCheckout()
	if ask.Count > 1 && OneIn(t, 2, "parts") {
		parts := make([]string, ask.Count)
		for i := range parts {
			parts[i] = cmp.Or(drawSelection(t), "any")
		}
		ask.Where = strings.Join(parts, ", plus ")
	}
	ask.User, ask.HeadStart = Pick(t, "user", "ann", "bob", "cy", "di", "ed"), Pick[uint32](t, "priority", 0, 0, 20)
	if ask.Count == 1 && OneIn(t, 6, "by name") {
		ask.Seat = Pick(t, "seat", m.pool.Seats...).Name
	}
	m.step(t, body)
}

func drawSelection(t *rapid.T) string {
	return Pick(t, "where", "", "bus=can", "bus=wifi", "bus=usb", "bus=can, bus=wifi", "", "bus!=can", "bus~=usb,wifi")
}

func (m *matchingRun) plan(t *rapid.T) {
	from := m.Now.Add(Pick(t, "from", 0, time.Second, 20*time.Second))
	body := maintenance("lab", drawSelection(t), from, from.Add(Pick(t, "for", 10*time.Second, 300*time.Second)))
	was := m.State.View()
	o := m.Do(body)
	if o.Refusal == nil {
		m.windows = append(m.windows, body.GetPlanMaintenance().Window)
	}
	m.check(t, was, body, o)
}

// replaceRig removes a rig or adds one, which may have been in the pool before. Then it may write a backup.
func (m *matchingRun) replaceRig(t *rapid.T) {
	name := Pick(t, "name", "a", "b", "c", "x", "y")
	others := slices.DeleteFunc(slices.Clone(m.pool.Seats), func(x *fsmpb.OwnSeat) bool { return x.Name == name })
	if len(others) == len(m.pool.Seats) || len(others) == 0 {
		others = append(others, &fsmpb.OwnSeat{Name: name, Values: busValues(drawBus(t))})
	}
	m.pool.Seats, m.pool.Size = others, uint64(len(others))
	m.step(t, PoolBody(m.pool, false))
	if m.backup == nil || OneIn(t, 4, "backup") {
		m.backup = SnapshotBytes(t, m.State.View())
	}
}

func (m *matchingRun) restore(t *rapid.T) {
	if m.backup == nil {
		return
	}
	was := m.State.View()
	m.RestoreBackup(m.backup)
	m.check(t, was, new(fsmpb.Body), new(fsmpb.Outcome))

	Equal(t, "leases", m.State.LeaseTable().Len(), was.LeaseTable().Len())
	inBackup := MustRestore(t, m.backup).PoolDefinition("lab")
	for _, rig := range m.pool.Seats {
		m.met["kept a rig"] = m.met["kept a rig"] || inBackup.FindResource(rig.Name) == nil
		if before := was.PoolDefinition("lab").FindResource(rig.Name); before != nil {
			Equal(t, "the fault of "+rig.Name, rig.GetOutOfService(), before.GetOutOfService())
		}
	}
}

func (m *matchingRun) finish(t *rapid.T) {
	if m.State.LeaseTable().Len() > 0 {
		m.step(t, CheckInBody(Pick(t, "lease", m.State.LeaseTable().Rows.Keys()...), Holder(1)))
	}
}

func (m *matchingRun) claim(t *rapid.T) {
	if offers := m.State.Offers(m.State.PoolDefinition("lab")); len(offers) > 0 {
		o := m.step(t, ClaimBody(Pick(t, "offer", offers...).ID, Holder(1)))
		Equal(t, "the claim's refusal", o.Refusal.GetCode(), "")
	}
}

func (m *matchingRun) changeRig(t *rapid.T) {
	if rig := Pick(t, "rig", m.pool.Seats...); OneIn(t, 2, "values") {
		rig.Values = busValues(drawBus(t))
	} else {
		rig.OutOfService = new(Pick(t, "fault", "", "", "broken"))
	}
	m.step(t, PoolBody(m.pool, false))
}

// disturb lets time pass. Leases outlive their TTL if their home node doesn't confirm, as during a partition.
func (m *matchingRun) disturb(t *rapid.T) {
	if OneIn(t, 2, "failover") {
		m.Restart()
	}
	m.Now = m.Now.Add(Pick(t, "wait", time.Second, 15*time.Second, 400*time.Second))
	m.step(t, ExpireBody())
	for _, l := range m.State.LeaseTable().Values() {
		m.met["partition"] = m.met["partition"] || l.EndsMs < m.State.Now.LeaseMs()
	}
}

func drawBus(t *rapid.T) string {
	return Pick(t, "bus", "can", "wifi", "", "can,wifi", "usb", "can,usb")
}

// rigSet has a bit for each rig's number.
type rigSet uint

func rigsNumbered(numbers []uint32) (set rigSet) {
	for _, n := range numbers {
		set |= 1 << n
	}
	return set
}

func rigsOffered(x *queue.Ticket) rigSet { return rigsNumbered(slices.Collect(x.Resources.Numbers)) }

// usable returns the rigs in service that a request or one of its parts accepts.
func (m *matchingRun) usable(ask *fsmpb.Checkout) (set rigSet) {
	for _, rig := range m.pool.Seats {
		x := naiveSeat{OwnSeat: rig}
		covers := func(w *fsmpb.Maintenance) bool {
			return w.FromMs <= m.Now.UnixMilli() && m.Now.UnixMilli() < w.UntilMs && x.meets(w.Where)
		}
		if rig.GetOutOfService() == "" && x.suits(ask) && !slices.ContainsFunc(m.windows, covers) {
			set |= 1 << rig.Number
		}
	}
	return set
}

func hasParts(ask *fsmpb.Checkout) bool { return strings.Contains(ask.Where, "plus") }

// canAssign reports whether each need can get another of the rigs in its set.
func canAssign(needs []rigSet, used rigSet) bool {
	if len(needs) == 0 {
		return true
	}
	for rig := rigSet(1); rig <= needs[0]; rig <<= 1 {
		if needs[0]&^used&rig != 0 && canAssign(needs[1:], used|rig) {
			return true
		}
	}
	return false
}

func (m *matchingRun) needs(ask *fsmpb.Checkout, among rigSet) (needs []rigSet) {
	if !hasParts(ask) {
		return slices.Repeat([]rigSet{m.usable(ask) & among}, int(ask.Count))
	}
	for part := range strings.SplitSeq(ask.Where, ", plus ") {
		needs = append(needs, m.usable(&fsmpb.Checkout{Where: part})&among)
	}
	return needs
}

// mostAssigned returns how many needs can get a rig at once.
func mostAssigned(needs []rigSet, used rigSet) (most int) {
	for subset := range 1 << len(needs) {
		var some []rigSet
		for i, need := range needs {
			if subset>>i&1 == 1 {
				some = append(some, need)
			}
		}
		if canAssign(some, used) {
			most = max(most, len(some))
		}
	}
	return most
}

func (m *matchingRun) step(t *rapid.T, body *fsmpb.Body) *fsmpb.Outcome {
	was := m.State.View()
	o := m.DoFrom(&fsmpb.Command{Anchor: DefaultHomeNode}, body)
	m.check(t, was, body, o)
	return o
}

// checkGrant checks that each part of a new lease has a suitable rig, and that no job has a rig of that name.
func (m *matchingRun) checkGrant(t *rapid.T, ask *fsmpb.Checkout, status *fsmpb.LeaseStatus) {
	Equal(t, "all parts are served", canAssign(m.needs(ask, rigsNumbered(status.Lease.SeatNumbers)), 0), true)
	if hasParts(ask) {
		m.met["parts"] = true
		for i, need := range m.needs(ask, ^rigSet(0)) {
			Equal(t, fmt.Sprint("part ", i, " suits its rig"), need>>status.PartNumbers[i]&1, 1)
		}
		Equal(t, "the parts' rigs", rigsNumbered(status.PartNumbers), rigsNumbered(status.Lease.SeatNumbers))
	}
	for _, other := range m.State.LeaseTable().Rows.Keys() {
		for _, name := range m.jobs[other] {
			Equal(t, "two jobs have "+name, slices.Contains(status.SeatNames, name), false)
		}
	}
	m.jobs[status.Lease.Id] = status.SeatNames
}

// checkPassing checks that a new lease leaves the first ticket as many of its parts as it could have had before.
func (m *matchingRun) checkPassing(t *rapid.T, was *fsm.View, leased, granted rigSet) {
	first := slices.SortedFunc(slices.Values(was.TicketTable().Values()), queue.InTurn)
	isOffered := func(x *queue.Ticket) bool { return x.Offered }
	if len(first) == 0 || !hasParts(first[0].Ask) || len(m.pool.Limits) > 0 || slices.ContainsFunc(first, isOffered) {
		return
	}
	if needs := m.needs(first[0].Ask, ^rigSet(0)); canAssign(needs, 0) {
		Equal(t, "parts that the ticket could have", mostAssigned(needs, leased), mostAssigned(needs, leased&^granted))
		m.met["passed parts"] = m.met["passed parts"] || m.usable(first[0].Ask)&granted != 0
	}
}

func (m *matchingRun) check(t *rapid.T, was *fsm.View, body *fsmpb.Body, o *fsmpb.Outcome) {
	now := m.State.View()
	m.pool = store.Clone(now.PoolDefinition("lab").Pool) // for the numbers, and after a refusal or a restore

	var leased, taken rigSet
	held := map[string]uint64{}
	for _, l := range now.LeaseTable().Values() {
		Equal(t, "rigs that are out twice", leased&rigsNumbered(l.ResourceNumbers()), 0)
		leased |= rigsNumbered(l.ResourceNumbers())
		if names, known := m.jobs[l.ID]; known {
			Equal(t, "the rigs of a job", fmt.Sprint(now.StatusOfLease(l).SeatNames), fmt.Sprint(names))
		}
		held[l.User] += l.Count()
	}
	taken = leased
	for _, x := range now.Offers(now.PoolDefinition("lab")) {
		if rigs := rigsOffered(x); x.Resources.Len() != x.Ask.Count || !canAssign(m.needs(x.Ask, rigs), taken) {
			t.Fatalf("the offer for %v has the rigs %b, of which %b are taken", x.Ask, rigs, taken)
		}
		taken |= rigsOffered(x)
		held[x.Ask.User] += x.Ask.Count
		old := was.TicketTable().Row(x.ID)
		hasMoved := old != nil && old.Offered && rigsOffered(old) != rigsOffered(x)
		m.met["moved for another"] = m.met["moved for another"] || hasMoved && body.GetPutPool() == nil
	}
	if lease := o.GetLease().GetLease(); lease != nil {
		ask := body.GetCheckout()
		if ticket, claimed := was.TicketTable().Get(body.GetClaimOffer().GetTicket()); claimed {
			ask = ticket.Ask
		}
		m.checkGrant(t, ask, o.GetLease())
	}

	fair := m.checkQueue(t, was, now, leased, held)
	if lease, ask := o.GetLease().GetLease(), body.GetCheckout(); lease != nil && ask != nil && ask.HeadStart == 0 {
		Equal(t, "rigs that tickets wait for", rigsNumbered(lease.SeatNumbers)&fair, 0)
		m.met["passed a ticket"] = m.met["passed a ticket"] || fair != 0
		m.checkPassing(t, was, leased, rigsNumbered(lease.SeatNumbers))
	}
}

// detours returns the rigs to which offers could move, which a request with parts may hold back for that purpose.
func (m *matchingRun) detours(now *fsm.View, ask *fsmpb.Checkout) (set rigSet) {
	for _, offer := range now.Offers(now.PoolDefinition("lab")) {
		if hasParts(ask) {
			set |= m.usable(offer.Ask)
		}
	}
	return set
}

// checkQueue checks that no ticket waits needlessly, and that no new offer has a rig which an earlier ticket waits for.
// It returns the rigs that any ticket waits for. A ticket near its limit may hold rigs back, but needn't.
func (m *matchingRun) checkQueue(t *rapid.T, was, now *fsm.View, leased rigSet, held map[string]uint64) (must rigSet) {
	var may rigSet
	kept := map[string]uint64{}
	for _, x := range slices.SortedFunc(slices.Values(now.TicketTable().Values()), queue.InTurn) {
		if old := was.TicketTable().Row(x.ID); x.Offered && (old == nil || !old.Offered) {
			Equal(t, "offered rigs that earlier tickets wait for", rigsOffered(x)&must, 0)
		}
		user := x.Ask.User
		atLimit := len(m.pool.Limits) > 0 && held[user]+x.Ask.Count > rigsPerUser
		nearLimit := len(m.pool.Limits) > 0 && held[user]+x.Ask.Count+kept[user] > rigsPerUser
		if x.Offered || !canAssign(m.needs(x.Ask, ^rigSet(0)), 0) { // it waits for an outage
			m.met["maintenance"] = m.met["maintenance"] || now.TicketStatus(x).OutOfServiceUntilMs != 0
			continue
		}
		kept[user] = max(kept[user], x.Ask.Count)
		m.met["limit"] = m.met["limit"] || atLimit

		needs := m.needs(x.Ask, ^may)
		for _, offer := range now.Offers(now.PoolDefinition("lab")) {
			among := ^may | rigsOffered(offer)
			if hasParts(offer.Ask) && may&rigsOffered(offer) != 0 {
				among = rigsOffered(offer) // its parts needn't exchange a rig that is held back
			}
			needs = append(needs, m.needs(offer.Ask, among)...)
		}
		if !nearLimit && canAssign(needs, leased) {
			t.Fatalf("ticket %d waits for %v, although %b are leased and only %b held back", x.ID, x.Ask, leased, may)
		}
		if !atLimit {
			may |= m.usable(x.Ask) | m.detours(now, x.Ask)
		}
		if !nearLimit && !hasParts(x.Ask) { // see checkPassing
			must |= m.usable(x.Ask)
		}
	}
	return must
}

// V9, V10, V12 to V14, Q1, Q4, Q8, W3: a ticket has an offer exactly if some assignment of the rigs serves it and the
// other offers.
func TestOffersAgreeWithBruteForceMatching(t *testing.T) {
	t.Parallel()
	met := map[string]bool{}
	play := func(t *rapid.T) {
		buses := make([]string, Pick(t, "rigs", 5, 3, 7))
		for i := range buses {
			buses[i] = drawBus(t)
		}
		m := &matchingRun{lab: newLab(t, buses...), met: met, jobs: map[uint64][]string{}}
		m.pool.RideOut = 900
		if OneIn(t, 2, "limit") {
			m.pool.Limits = []*fsmpb.Limit{{Name: "each", Each: "person", Seats: rigsPerUser}}
		}
		m.step(t, PoolBody(m.pool, false))
		for range 3 {
			t.Repeat(map[string]func(*rapid.T){
				"checkout 1": m.checkout, "checkout 2": m.checkout, "checkout 3": m.checkout, "claim": m.claim,
				"finish 1": m.finish, "finish 2": m.finish, "change": m.changeRig, "disturb": m.disturb,
				"rare": func(t *rapid.T) { Pick(t, "event", m.replaceRig, m.plan, m.restore, m.replaceRig)(t) },
			})
		}
	}
	rapid.Check(t, play)
	if testing.Short() {
		return // a few histories don't reach the rare events
	}

	for _, milestone := range []string{
		"moved for another", "passed a ticket", "limit", "partition", "parts", "passed parts", "maintenance",
		"kept a rig",
	} {
		for seed := 0; seed < 300 && !met[milestone]; seed++ {
			rapid.Custom(func(t *rapid.T) int { play(t); return 0 }).Example(seed)
		}
		Equal(t, milestone, met[milestone], true)
	}
}
