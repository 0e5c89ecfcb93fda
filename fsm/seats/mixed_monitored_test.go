package seats_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

// observe lets holders come and go at the server of a pool, jobs of licet among them, and tells the cluster.
func (m *mixedRun) observe(t *rapid.T, server string) {
	f := &fsmpb.ObservedFeature{
		Name: "rig", Issued: Pick[uint64](t, "issued", 5, 5, 8, 2), Reserved: Pick[uint64](t, "reserved", 0, 0, 1),
	}
	f.Lines = slices.DeleteFunc(m.lines[server], func(*fsmpb.ObservedLine) bool { return OneIn(t, 3, "leaves") })
	add := func(user, client string) {
		key := store.Hash64(fmt.Sprint(user, client, Pick(t, "handle", 1, 2)))
		f.Lines = append(f.Lines, &fsmpb.ObservedLine{
			Key: key, User: user, Client: client, Seats: Pick[uint64](t, "seats", 1, 1, 2),
		})
	}
	for _, l := range m.State.LeaseTable().Values() {
		if l.Pool == pools.MonitoredPoolName(server, "rig") && len(l.StatusLines()) == 0 {
			add(person.Login(l.User), Pick(t, "machine", l.Client, "h7"))
		}
	}
	if OneIn(t, 2, "somebody comes") {
		add(Pick(t, "user", "ann", "bob", "zoe"), "h1")
	}
	for _, x := range f.Lines {
		f.InUse += x.Seats
	}
	m.lines[server], f.InUse = f.Lines, Pick(t, "total", f.InUse, f.InUse, f.InUse, f.InUse+1, f.InUse/2)
	f.Queued, f.Logged = Pick[uint64](t, "queued", 0, 0, 2), !OneIn(t, 4, "no log")
	// drawPool relies on the first observation to create the pool.
	_, exists := m.State.PoolTable().Get(pools.MonitoredPoolName(server, "rig"))
	f.Ignored = exists && OneIn(t, 20, "ignored")
	body := ObserveBody(server, f)
	if f.Logged {
		body.GetObserve().Log = m.drawLog(t, server)
	}
	m.step(body)
}

// drawLog returns events that need not agree with the status.
func (m *mixedRun) drawLog(t *rapid.T, server string) *fsmpb.ObservedLog {
	log := &fsmpb.ObservedLog{From: m.State.View().LogCursor(server), To: fmt.Sprint(m.Now.Unix())}
	for range Pick(t, "events", 0, 2, 8) {
		log.Events = append(log.Events, &fsmpb.LogEvent{
			Feature: "rig", Kind: Pick(t, "kind", monitoring.LogOut, monitoring.LogOut, monitoring.LogIn,
				monitoring.LogIn, monitoring.LogNoSeat, monitoring.LogQueued),
			User: Pick(t, "user", "ann", "bob"), Client: "h1", Seats: Pick[uint64](t, "seats", 1, 1, 2),
			AtMs: m.Now.UnixMilli() - Pick[int64](t, "age", 0, 5000, base.DayMs),
		})
	}
	return log
}

// regain has a job whose lease has run out ask for its seats again. It never has to wait (rule O4).
func (m *mixedRun) regain(t *rapid.T) {
	for _, l := range m.State.LeaseTable().Values() {
		if _, ended := m.State.FindLease(l.ID - 1); l.IsExternal() && l.HandleHash != [leases.HandleHashSize]byte{} &&
			ended != nil {
			o := m.step(CheckoutBody(&fsmpb.Checkout{
				Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Count: 3, Queue: true,
				Holder:   Holder(1),
				Replaces: &fsmpb.Replaced{Lease: l.ID - 1, Holder: Holder(1)},
			}))
			m.met[[2]string{"regained", ""}] = true
			if o.GetTicket() != nil {
				t.Fatalf("the job of lease %d waits for its own seats", l.ID)
			}
			return
		}
	}
}

// mirrors checks that what a server has in use is counted once, and that a stale pool gives nothing.
func (x *mixedStep) mirrors() string {
	for p := range x.now.MonitoredPools {
		var outside, filled uint64
		for _, l := range x.now.PoolLeases(p, pools.MaxQueue) {
			count := uint64(0)
			for _, line := range l.StatusLines() {
				count += line.Seats
			}
			if count > l.Count() || l.IsExternal() && count != l.Count() {
				return fmt.Sprintf("lease %d has lines of %d seats", l.ID, count)
			}
			if l.IsExternal() {
				outside += count
			} else {
				filled += count
			}
		}
		cmd := x.body.GetObserve()
		observed := cmd.GetServer() == p.Monitoring.Server && len(cmd.Features) > 0 && !p.Monitoring.Ignored
		if observed && !x.now.PoolHasEnded(p) && outside != contracts.Excess(cmd.Features[0].InUse, filled) {
			return fmt.Sprintf("%d seats are outside, and %d fill leases", outside, filled)
		}
		x.reached("filled a lease", filled > 0)
		x.reached("waited for an observation", p.Monitoring.Stale && x.now.UseOf(p).Waiting > 0)
		if p.Monitoring.Stale &&
			(x.now.UseOf(p).Offered > 0 || sumOf(x.after, p.Name, "", "") > sumOf(x.before, p.Name, "", "")) {
			return p.Name + " is stale, and gives seats"
		}
	}
	return ""
}

var watchedSettings = seatmix.Without("standby", "follow", "purchases", "stricter seat", "idle", "size", "borrowing")

func playWatched(t *rapid.T, met map[[2]string]bool) {
	newMixedRun(t, met, rules.Newest).playWatched(t)
}

func (m *mixedRun) playWatched(t *rapid.T) {
	m.lines = map[string][]*fsmpb.ObservedLine{}
	m.step(ChangeGroupBody(&fsmpb.ChangeGroup{Group: "eng", Replace: true, Add: seatmix.Members[0]}))
	actions := map[string]func(*rapid.T){
		"regain": m.regain, "administer": m.administer, "end": m.endOwnLease,
		"down": func(*rapid.T) { m.step(ObserveBody("p0")) },
	}
	for i := range 4 {
		actions[fmt.Sprint("checkout ", i)], actions[fmt.Sprint("lease ", i%3)] = m.checkout, m.touchLease
		actions[fmt.Sprint("ticket ", i%2)], actions[fmt.Sprint("wait ", i%2)] = m.touchTicket, m.wait
		actions[fmt.Sprint("observe ", i)] = func(t *rapid.T) { m.observe(t, Pick(t, "server", "p0", "p0", "p1")) }
		actions[fmt.Sprint("pool ", i%3)] = func(t *rapid.T) {
			p := store.Clone(m.drawPool(t).Pool)
			p.TtlDefault = 60
			WorldOf(t, m.Now).Change(p, watchedSettings)
			m.step(PoolBody(p, false))
		}
	}
	for range 3 {
		t.Repeat(actions)
	}
}

// O1 to O6, D1, D6: mixedRules hold for watched pools too, whichever of their settings meet.
func TestMixedWatchedPools(t *testing.T) {
	t.Parallel()
	met := map[[2]string]bool{}
	rapid.Check(t, func(t *rapid.T) { playWatched(t, met) })
	if testing.Short() {
		return // a few histories don't reach the rare events
	}

	wanted := [][2]string{{"filled a lease", ""}, {"regained", ""}, {"waited for an observation", ""}}
	for _, setting := range watchedSettings {
		wanted = append(wanted, [2]string{setting.Name, setting.Name})
	}
	for seed := 0; seed < 300 && len(wanted) > 0; seed++ {
		rapid.Custom(func(t *rapid.T) int { playWatched(t, met); return 0 }).Example(seed)
		wanted = slices.DeleteFunc(wanted, func(pair [2]string) bool { return met[pair] })
	}
	if len(wanted) > 0 {
		t.Errorf("these events never happened, or no pool that was in use had these settings: %v", wanted)
	}
}
