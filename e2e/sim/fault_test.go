package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/licet/licet/e2e/sim/network"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/system/roundtrip"
)

// fault is something that goes wrong at a time, drawn before the run begins: so a run can be repeated with fewer of them.
type fault struct {
	number int
	at     time.Duration
	lasts  time.Duration
	kind   string
	// pick and other choose sites, of those that there are at the time; leader: it is the one that leads.
	pick, other int
	leader      bool
	// by is how much, from 0 to 1.
	by float64
}

func (f fault) String() string {
	return fmt.Sprintf("fault %d: %s for %s", f.number, f.kind, f.lasts.Round(time.Millisecond))
}

// inject are the kinds of faults.
var inject = map[string]func(*world, fault, *site){
	"cut":         (*world).cutOff,
	"cut-in":      (*world).cutOff,
	"cut-out":     (*world).cutOff,
	"cut-pair":    (*world).cutPair,
	"split":       (*world).split,
	"flap":        (*world).flap,
	"reset":       func(w *world, _ fault, s *site) { w.network.Reset(s.id, "") },
	"slow-net":    (*world).slowNet,
	"narrow":      (*world).narrow,
	"kill":        (*world).crash,
	"power":       (*world).crash,
	"kill-all":    (*world).crashAll,
	"power-all":   (*world).crashAll,
	"stop":        (*world).restart,
	"away":        (*world).away,
	"slow-disk":   (*world).slowDisk,
	"full-disk":   (*world).badDisk,
	"sick-disk":   (*world).badDisk,
	"stall-cut":   (*world).stallCut,
	"lose-disk":   (*world).loseDisk,
	"lose-log":    (*world).loseDisk,
	"lose-member": (*world).loseDisk,
	"old-disk":    (*world).loseDisk,
	"move":        (*world).moveDirectories,
	"move-all":    (*world).moveDirectories,
	"step-clock":  (*world).stepClock,
	"wrong-clock": (*world).stepClock,
	"jump-clocks": (*world).jumpClocks,
	"drift":       (*world).drift,
	"transfer":    (*world).transfer,
	"add":         (*world).addMember,
	"remove":      (*world).removeMember,
	"restore":     (*world).restore,
	"forget":      (*world).forget,
}

// drawFaults draws what goes wrong within a span, apart times further apart than where most goes wrong.
func drawFaults(rng *rand.Rand, span time.Duration, apart int) []fault {
	var kinds []string
	for kind := range inject {
		kinds = append(kinds, kind)
	}
	slices.Sort(kinds)
	// Histories can't go back to a backup, so that those of most runs are checked.
	if rng.IntN(4) > 0 {
		kinds = slices.DeleteFunc(kinds, func(kind string) bool { return kind == "restore" })
	} else {
		kinds = append(kinds, "restore", "restore", "restore")
	}
	var list []fault
	for at := time.Duration(0); ; {
		at += time.Duration(apart * (int(200*time.Millisecond) + rng.IntN(int(4*time.Second))))
		f := fault{
			number: len(list), at: at, lasts: 200*time.Millisecond + time.Duration(rng.Int64N(int64(5*time.Second))),
			kind: kinds[rng.IntN(len(kinds))], pick: rng.IntN(100), other: rng.IntN(100), leader: rng.IntN(3) == 0, by: rng.Float64(),
		}
		if at > span {
			return list
		}
		list = append(list, f)
	}
}

// plague has faults happen, each at its time, and returns when all of them are over.
func (w *world) plague(list []fault, happen func(fault, *site)) {
	begun := time.Now()
	over := make(chan struct{})
	for _, f := range list {
		go func() {
			defer func() { over <- struct{}{} }()
			if sleep(w.ctx, time.Until(begun.Add(f.at))) != nil {
				return
			}
			s := w.chosen(f)
			w.note("%s at %s", f, s.id)
			w.count(f.kind)
			happen(f, s)
			w.note("fault %d is over", f.number)
		}()
	}
	for range list {
		<-over
	}
}

func (w *world) chosen(f fault) *site {
	if f.leader {
		if s := w.leader(); s != nil {
			return s
		}
	}
	list := w.members()
	return list[f.pick%len(list)]
}

// wait lasts as long as a fault does.
func (w *world) wait(d time.Duration) { _ = sleep(w.ctx, d) }

// between are the links between two sets of sites; in and out as seen from the first.
func between(some, others []*site, in, out bool) (list []network.Link) {
	for _, a := range some {
		for _, b := range others {
			if a == b {
				continue
			}
			if in {
				list = append(list, network.Link{From: b.id, To: a.id})
			}
			if out {
				list = append(list, network.Link{From: a.id, To: b.id})
			}
		}
	}
	return list
}

func (w *world) cutOff(f fault, s *site) {
	links := between([]*site{s}, w.members(), f.kind != "cut-out", f.kind != "cut-in")
	w.network.SetBlocked(true, links...)
	w.wait(f.lasts)
	w.network.SetBlocked(false, links...)
}

func (w *world) cutPair(f fault, s *site) {
	list := w.members()
	links := between([]*site{s}, []*site{list[f.other%len(list)]}, true, f.by < 0.7)
	w.network.SetBlocked(true, links...)
	w.wait(f.lasts)
	w.network.SetBlocked(false, links...)
}

// split parts the sites into two.
func (w *world) split(f fault, _ *site) {
	list := w.members()
	at := 1 + f.other%max(1, len(list)-1)
	list = append(slices.Clone(list[f.pick%len(list):]), list[:f.pick%len(list)]...)
	links := between(list[:at], list[at:], true, true)
	w.network.SetBlocked(true, links...)
	w.wait(f.lasts)
	w.network.SetBlocked(false, links...)
}

func (w *world) flap(f fault, s *site) {
	links := between([]*site{s}, w.members(), true, true)
	for range 5 {
		w.network.SetBlocked(true, links...)
		w.wait(f.lasts / 10)
		w.network.SetBlocked(false, links...)
		w.wait(f.lasts / 10)
	}
}

// slowNet gives a site a long line, of up to the longest round trip. Every second one is also the slowest supported.
func (w *world) slowNet(f fault, s *site) {
	w.network.SetLatency(s.id, time.Duration(f.by*float64(roundtrip.Default/2)))
	w.network.SetBandwidth(s.id, f.other%2*slowestLine)
	w.wait(f.lasts * time.Duration(w.load.apart))
	w.network.SetLatency(s.id, w.load.roundTrip/4)
	w.network.SetBandwidth(s.id, 0)
}

func (w *world) crash(f fault, s *site) {
	s.crash(f.kind == "power")
	w.wait(f.lasts)
	s.start()
}

func (w *world) crashAll(f fault, _ *site) {
	list := w.members()
	for _, s := range list {
		s.crash(f.kind == "power-all")
	}
	w.wait(f.lasts)
	for _, s := range list {
		s.start()
	}
}

func (w *world) restart(f fault, s *site) {
	s.stop()
	w.wait(f.lasts / 4)
	s.start()
}

// away has a node be down for so long that nobody expects it any more.
func (w *world) away(f fault, s *site) {
	s.crash(f.by < 0.5)
	w.wait(8 * f.lasts)
	s.start()
}

// A narrow connection takes narrowRate bytes a second: too few for largeWrites of largeWrite bytes within the time of one message.
const (
	narrowRate  = 700 << 10
	largeWrites = 70
	largeWrite  = 24 << 10
)

// narrow has a node miss large entries, and connections to it be slow from then on: that is nothing to be healed.
func (w *world) narrow(f fault, s *site) {
	s.crash(false)
	c := newClient(w, fmt.Sprint("large", f.number))
	accounts := make([]*fsmpb.ListedAccount, largeWrite/256)
	for i := range accounts {
		accounts[i] = &fsmpb.ListedAccount{Name: fmt.Sprintf("%0250d", i), Area: "primary"}
	}
	for range largeWrites {
		// There is no such instance, and the entry is as large all the same.
		list := &fsmpb.StageAccounts{Serial: 1 << 40, Staging: "large", Part: 1, Accounts: accounts}
		if _, err := c.write(&fsmpb.Body{Kind: &fsmpb.Body_StageAccounts{StageAccounts: list}}); err != nil {
			break
		}
	}
	w.network.SetBandwidth(s.id, narrowRate)
	s.start()
}

// forget has all nodes delete their log and their snapshots for a new one, as they do to erase a name. Meanwhile one is cut off, so it may
// keep entries that no majority had.
func (w *world) forget(f fault, s *site) {
	links := between([]*site{s}, w.members(), true, true)
	w.network.SetBlocked(true, links...)
	person := &fsmpb.ForgetPerson{Marks: trail.NameMarks([]string{"somebody"})}
	o, err := newClient(w, fmt.Sprint("forget", f.number)).write(&fsmpb.Body{Kind: &fsmpb.Body_ForgetPerson{ForgetPerson: person}})
	if err == nil && o.Refusal != nil {
		w.violate("nobody is forgotten: %s", o.Refusal.Code)
	}
	w.wait(f.lasts)
	w.network.SetBlocked(false, links...)
}

func (w *world) slowDisk(f fault, s *site) {
	s.disk.set(time.Duration(f.by*float64(500*time.Millisecond)), false, false)
	w.wait(f.lasts)
	s.disk.set(0, false, false)
}

func (w *world) badDisk(f fault, s *site) {
	w.mu.Lock()
	w.broken = true
	w.mu.Unlock()
	s.disk.set(0, f.kind == "full-disk", f.kind == "sick-disk")
	w.wait(f.lasts)
	s.disk.set(0, false, false)
}

// stallCut has the disk stall first and cuts the links then: a leader does not notice that it leads no more.
func (w *world) stallCut(f fault, s *site) {
	links := between([]*site{s}, w.members(), true, true)
	s.disk.set(f.lasts, false, false)
	w.wait(200 * time.Millisecond)
	w.network.SetBlocked(true, links...)
	w.wait(f.lasts)
	s.disk.set(0, false, false)
	w.wait(f.lasts / 8)
	w.network.SetBlocked(false, links...)
}

// stepClock moves a wall clock: by less than is noticed, or by hours. It is set right at last.
func (w *world) stepClock(f fault, s *site) {
	by := time.Duration((f.by*2 - 1) * float64(maxSkew) * 0.4)
	if f.kind == "wrong-clock" {
		by = time.Duration((f.by*2 - 1) * float64(10*time.Hour))
	}
	s.clock.jump(by)
	w.wait(f.lasts)
	s.clock.jump(-by)
}

func (w *world) drift(f fault, s *site) { s.clock.run(1 + (f.by*2-1)*maxDrift) }

// theOperator is who has the token of a node's configuration.
var theOperator = roles.Principal{Kind: roles.ByFile, ID: "operator", Role: roles.Root}

func (w *world) transfer(_ fault, s *site) {
	n := s.node()
	if n == nil {
		return
	}
	ctx, cancel := context.WithTimeout(w.ctx, 5*time.Second)
	defer cancel()
	w.note("%s asks for another leader: %v", s.id, n.TransferLeadership(ctx, "", theOperator))
}

var errDown = errors.New("it is down")

// mostSites bounds how many members join in a run.
const mostSites = 9

func (w *world) addMember(f fault, _ *site) {
	w.mu.Lock()
	n := len(w.sites)
	w.mu.Unlock()
	if n >= mostSites {
		return
	}
	s, err := w.add(fmt.Sprint("n", n))
	if err != nil {
		w.violate("a new site: %v", err)
		return
	}
	s.start()
}

func (w *world) removeMember(f fault, s *site) {
	if lost := w.losing.Load(); lost != nil && !w.twoVoteBesides(lost, s) {
		return
	}
	if list := w.members(); len(list) > 3 {
		_ = w.remove(list[f.other%len(list)], s) // it is noted
	}
}

// remove asks a site to have a member removed.
func (w *world) remove(asked, s *site) error {
	n := asked.node()
	if n == nil {
		return errDown
	}
	ctx, cancel := context.WithTimeout(w.ctx, 5*time.Second)
	defer cancel()
	s.removed.Store(true)
	err := n.RemoveMember(ctx, s.id, theOperator)
	w.note("%s is to be removed: %v", s.id, err)
	return err
}
