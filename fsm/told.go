package fsm

import (
	"encoding/binary"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// MaxSubjects is how many subjects one command looks at for what is to be told of them.
const MaxSubjects = 1000

const (
	// quietMs is how long after a warning of use the next one of the same kind and subject comes at the earliest, unless it is graver.
	quietMs = dayMs
	// leastWarned is how many seats an area or pool must have to be warned of: smaller ones are full as soon as they are used.
	leastWarned = 5
	// reliefPercent is how far below the lower threshold use must be for a warning to be over.
	reliefPercent = 10
	// newsMs is for how long the end of a contract is worth a notice.
	newsMs = 30 * dayMs
)

// aheadDays are how many days before an end it is told, the earliest first.
var aheadDays = []uint64{60, 30, 7, 1}

// Told keeps what was told from being told again, immutable.
type Told struct {
	Kind NoticeKind
	// Name is a contract, pool or node; Serial and Area are an area of an instance, Serial alone a ticket or token.
	Name   string
	Serial uint64
	Area   string
	// ToldMs is when it was told, EndMs the end that was told of.
	ToldMs, EndMs int64
	// Step is how many days ahead that was, the threshold of use that was reached in percent, or the allocation that was passed.
	Step uint64
	hashed
}

func (x *Told) message(*encoder) (recordKind, message) {
	return 72, &fsmpb.ToldRecord{Kind: string(x.Kind), Name: x.Name, Serial: x.Serial, Area: x.Area, ToldMs: x.ToldMs, EndMs: x.EndMs, Step: x.Step}
}

func (x *Told) key() string {
	return string(binary.BigEndian.AppendUint64([]byte(string(x.Kind)+"\x00"+x.Name+"\x00"), x.Serial)) + x.Area
}

func (s *State) loadTold(r *fsmpb.ToldRecord) error {
	x := &Told{Kind: NoticeKind(r.Kind), Name: r.Name, Serial: r.Serial, Area: r.Area, ToldMs: r.ToldMs, EndMs: r.EndMs, Step: r.Step}
	if _, twice := s.told.get(x.key()); twice {
		return damaged(fmt.Errorf("what was told of %s %q stands there twice", x.Kind, x.Name+x.Area))
	}
	s.told.set(&s.digest, x.key(), x)
	return nil
}

// finding is what there is to tell of a subject.
type finding struct {
	// told is what was told before, or the subject alone.
	told *Told
	// notice is nil if there is nothing new, next what is kept then.
	notice *Notice
	next   *Told
	// over: what was told before is not so any more.
	over bool
}

func (f finding) news() bool { return f.notice != nil || f.over }

// before is what was told of a subject; known is false if nothing was.
func (t *tables) before(subject *Told) (x *Told, known bool) {
	if x, ok := t.told.get(subject.key()); ok {
		return x, true
	}
	return subject, false
}

// tellAll tells what is new of the subjects that the leader names.
func (s *State) tellAll(cmd *fsmpb.PostNotices) {
	for _, id := range cmd.Contracts {
		s.tell(s.contractEnd(id))
		s.tell(s.contractPast(id, GraceBegun))
		s.tell(s.contractPast(id, ContractOver))
	}
	for _, name := range cmd.Pools {
		s.tell(s.poolEnd(name))
		s.tell(s.poolFilling(name))
	}
	for _, x := range cmd.Areas {
		s.tell(s.areaOver(x.Serial, x.Area))
		s.tell(s.areaFilling(x.Serial, x.Area))
	}
	for _, id := range cmd.Requests {
		s.tellRequest(id)
	}
	for _, x := range cmd.Nodes {
		s.tell(s.nodeLost(x.Node, x.LostMs))
	}
	for _, id := range cmd.Tickets {
		s.tell(s.seatsOffered(id))
	}
	for _, id := range cmd.Tokens {
		s.tell(s.tokenEnd(id))
	}
}

func (s *State) tell(f finding) {
	if f.over {
		s.told.delete(&s.digest, f.told.key())
	}
	if f.notice != nil {
		f.next.ToldMs = s.clock.WallMs
		s.told.set(&s.digest, f.next.key(), f.next)
		s.addNotice(f.notice)
	}
}

// ahead is the step that an end is at, in days; 0 if it is further away than the first, or has come.
func ahead(nowMs, endMs int64) (days uint64) {
	for _, step := range aheadDays {
		if left := endMs - nowMs; left > 0 && uint64(left) <= step*dayMs {
			days = step
		}
	}
	return days
}

// endAhead tells of an end; 0 is none. Another end than the one that was told of is told anew.
func (t *tables) endAhead(subject *Told, endMs int64, notice Notice) finding {
	told, known := t.before(subject)
	f := finding{told: told}
	step := ahead(t.clock.WallMs, endMs)
	switch {
	case step == 0:
		f.over = known
	case !known || told.EndMs != endMs || step < told.Step:
		notice.EndMs = endMs
		notice.Days = uint64((endMs - t.clock.WallMs + dayMs - 1) / dayMs) //nolint:gosec // G115: a duration or a time after 1970, which is not negative
		f.notice, f.next = &notice, &Told{Kind: subject.Kind, Name: subject.Name, Serial: subject.Serial, EndMs: endMs, Step: step}
	}
	return f
}

func (t *tables) contractEnd(id string) finding {
	subject, endMs := &Told{Kind: ContractExpires, Name: id}, int64(0)
	if c, ok := t.contracts.get(id); ok {
		endMs = c.Expires().UnixMilli()
	}
	return t.endAhead(subject, endMs, Notice{Kind: ContractExpires, Contract: id, Address: t.responsible(id)})
}

// contractPast tells that a contract's grace has begun, or that it has ended, once for each end.
func (t *tables) contractPast(id string, kind NoticeKind) finding {
	c, ok := t.contracts.get(id)
	if !ok || t.meta.Rules < RulesOfApplications {
		return finding{}
	}
	endMs := c.Ends().UnixMilli()
	fromMs, untilMs := c.Expires().UnixMilli(), endMs
	if kind == ContractOver {
		fromMs, untilMs = endMs, endMs+newsMs
	}
	told, known := t.before(&Told{Kind: kind, Name: id})
	f := finding{told: told, over: known && told.EndMs != endMs}
	if told.EndMs != endMs && fromMs <= t.clock.WallMs && t.clock.WallMs < untilMs {
		f.notice, f.next = &Notice{Kind: kind, Contract: id, Address: t.responsible(id), EndMs: endMs}, &Told{Kind: kind, Name: id, EndMs: endMs}
	}
	return f
}

// poolEnd tells of pools that end before their contract (rule P3).
func (t *tables) poolEnd(name string) finding {
	subject := &Told{Kind: PoolExpires, Name: name}
	p, ok := t.pools.get(name)
	if !ok {
		return t.endAhead(subject, 0, Notice{})
	}
	endMs := p.ValidUntilMs
	if c, _ := t.contracts.get(p.Contract); !p.Active || endMs >= c.Expires().UnixMilli() {
		endMs = 0
	}
	return t.endAhead(subject, endMs, Notice{Kind: PoolExpires, Contract: p.Contract, Address: t.responsible(p.Contract), Pool: name})
}

// filling tells that use has reached a threshold, each once an episode. That ends when use is well below the lower one, and not before a day
// has passed, so that a pool that goes up and down does not flood anybody.
func (t *tables) filling(subject *Told, used, size uint64, notice Notice) finding {
	told, known := t.before(subject)
	f := finding{told: told}
	settings := t.meta.Settings
	percent, step := uint64(0), uint64(0)
	if size >= leastWarned {
		percent = used * 100 / size
	}
	for _, threshold := range []uint64{settings.WarnPercent, settings.AlarmPercent} {
		if percent >= threshold {
			step = max(step, threshold)
		}
	}
	switch {
	case step > told.Step:
		notice.Used, notice.Size, notice.Percent = used, size, step
		f.notice, f.next = &notice, &Told{Kind: subject.Kind, Name: subject.Name, Serial: subject.Serial, Area: subject.Area, Step: step}
	case known && percent+reliefPercent <= min(settings.WarnPercent, settings.AlarmPercent) && t.clock.WallMs-told.ToldMs >= quietMs, known && size == 0:
		f.over = true
	}
	return f
}

// poolFilling tells of the most seats that were in use in this hour, so that a rush is not missed between two looks.
func (t *tables) poolFilling(name string) finding {
	subject := &Told{Kind: PoolFilling, Name: name}
	p, ok := t.pools.get(name)
	if !ok || t.over(p) {
		return t.filling(subject, 0, 0, Notice{})
	}
	product, used := "", t.use(p).used
	if len(p.Products) == 1 {
		product = p.Products[0].Name
	}
	if row, ok := t.usage.get(usageKey(name, product, t.clock.WallMs/hourMs)); ok {
		used = max(used, row.HighWater)
	}
	return t.filling(subject, used, p.most(), Notice{Kind: PoolFilling, Contract: p.Contract, Address: t.responsible(p.Contract), Pool: name})
}

// most is how many seats can be in use in a pool: its size, or less if caps say so (rule P2).
func (p *Pool) most() (n uint64) {
	for _, x := range p.Products {
		if x.Cap == 0 {
			return p.Size
		}
		n += x.Cap
	}
	return min(n, p.Size)
}

func (t *tables) areaFilling(serial uint64, area string) finding {
	subject := &Told{Kind: AreaFilling, Serial: serial, Area: area}
	i, ok := t.instances.get(serial)
	if !ok {
		return t.filling(subject, 0, 0, Notice{})
	}
	u, _ := t.counted.Get(serial)
	active, allocation := u.active.Get(area), i.Allocation.Get(area)
	if active > allocation && t.meta.Rules >= RulesOfApplications {
		return finding{} // areaOver says more
	}
	return t.filling(subject, active, allocation, Notice{
		Kind: AreaFilling, Contract: i.Contract, Address: t.responsible(i.Contract), Serial: serial, Instance: i.Name, Area: area,
		Allocation: allocation, Active: active, Blocked: u.blocked.Get(area),
	})
}

// areaOver tells that accounts must go (rule I5): once until they have, and again if the allocation is lowered further.
func (t *tables) areaOver(serial uint64, area string) finding {
	told, known := t.before(&Told{Kind: AreaOver, Serial: serial, Area: area})
	i, ok := t.instances.get(serial)
	u, _ := t.counted.Get(serial)
	if !ok || u.active.Get(area) <= i.Allocation.Get(area) || t.meta.Rules < RulesOfApplications {
		return finding{told: told, over: known}
	}
	allocation := i.Allocation.Get(area)
	if known && allocation >= told.Step {
		return finding{}
	}
	return finding{next: &Told{Kind: AreaOver, Serial: serial, Area: area, Step: allocation}, notice: &Notice{
		Kind: AreaOver, Contract: i.Contract, Address: t.responsible(i.Contract), Serial: serial, Instance: i.Name, Area: area,
		Allocation: allocation, Active: u.active.Get(area), Blocked: u.blocked.Get(area),
	}}
}

// nodeLost tells the operators of a node that the leader has lost since a time, 0 if it has not.
func (t *tables) nodeLost(node string, sinceMs int64) finding {
	told, known := t.before(&Told{Kind: NodeLost, Name: node})
	f := finding{told: told, over: known && sinceMs == 0}
	if !known && sinceMs != 0 {
		f.notice, f.next = &Notice{Kind: NodeLost, Node: node, SinceMs: sinceMs, Address: t.meta.Settings.OperatorAddress}, told
	}
	return f
}

// seatsOffered tells who waits of an offer (rule Q2), in pools that want that.
func (t *tables) seatsOffered(id uint64) finding {
	told, known := t.before(&Told{Kind: SeatsOffered, Serial: id})
	x, ok := t.tickets.get(id)
	f := finding{told: told, over: known && !ok}
	if !ok || known || !x.Offered || signed.CheckEmail("user", x.Ask.User) != nil {
		return f
	}
	if p := t.poolNumbered(x.pool); p.MailOffers {
		f.notice = &Notice{Kind: SeatsOffered, Contract: p.Contract, Address: x.Ask.User, Pool: p.Name, Product: x.Ask.Product, Ticket: id, EndMs: x.EndsMs + t.clock.PauseMs}
		f.next = told
	}
	return f
}

// tellRequest tells whoever asked for seats what the vendor said (rule A7). What was said long ago is no news.
func (s *State) tellRequest(id uint64) {
	old, ok := s.requests.get(id)
	if !ok || !old.untold() {
		return
	}
	r := edit(old)
	r.Told = true
	s.putRequest(r)
	if s.clock.WallMs-r.ClosedMs < DeliveryTime {
		s.addNotice(&Notice{
			Kind: RequestDone, Contract: r.Contract, Address: s.responsible(r.Contract), Area: r.Area, Request: r.ID, State: r.State, Answer: r.Answer,
		})
	}
}
