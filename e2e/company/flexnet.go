package company

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/monitor/serverstatus"
)

// Server is the name under which licet watches the FlexNet server.
const Server = "cae"

// Feature is what happened to a feature of the FlexNet server, as that server saw it.
type Feature struct {
	Name             string
	Issued, Reserved uint64
	Seats            []*Seat
	// Jobs counts those that asked the server. It refused RefusedJobs of them, and RefusedPeople requests of people.
	Jobs, RefusedPeople int
	RefusedJobs         []Denial
	// Denials has all of its denials, and Peak the most seats that were in use.
	Denials []Denial
	Peak    uint64

	used  uint64
	lines []string
}

// flexNet is a license server that knows nothing of licet. People go to it directly, and so may jobs.
type flexNet struct {
	*company
	// demand is apart from the company's dice, so that the same people and jobs come with licet in front and without.
	demand *rand.Rand
	// waiting has what each job with a ticket does with its offer.
	waiting map[uint64]func()
	log     flexLog
}

func (c *company) startFlexNet() {
	s := &flexNet{company: c, demand: rand.New(rand.NewPCG(3, 4)), waiting: map[uint64]func(){}}
	stress := &Feature{Name: "stress", Issued: 16, Reserved: 1}
	flow := &Feature{Name: "flow", Issued: 20}
	c.history.Features = []*Feature{stress, flow}
	if c.Log != "" {
		compile := &Feature{Name: "compile", Issued: 32}
		c.history.Features = append(c.history.Features, compile)
		s.repeatRandomly(2*time.Hour, func() { s.startBuild(compile) })
		s.startLog()
	}
	for _, f := range c.history.Features {
		f.Issued = cmp.Or(c.Sizes[seats.MonitoredPoolName(Server, f.Name)], f.Issued)
	}
	if c.Log != os.DevNull {
		s.observe()
	}
	s.repeatRandomly(12*time.Minute, func() { s.startProgram(stress) })
	s.repeatRandomly(30*time.Minute, func() { s.startProgram(flow) })
	s.repeatRandomly(20*time.Minute, func() { s.submitFeatureJob(stress) })
}

func (s *flexNet) repeatRandomly(mean time.Duration, do func()) {
	s.scheduleAfter(time.Duration(s.demand.ExpFloat64()*float64(mean)), func() { do(); s.repeatRandomly(mean, do) })
}

func (s *flexNet) randomDuration(limit time.Duration) time.Duration {
	return time.Duration(s.demand.Int64N(int64(limit)))
}

// grant gives seats for a time if they are free, and calls then after their return.
func (s *flexNet) grant(f *Feature, user, machine string, count uint64, lasts time.Duration, onReturn func()) bool {
	if f.used+f.Reserved+count > f.Issued {
		f.Denials = append(f.Denials, Denial{Request: Request{User: user, Count: count}, At: s.now})
		s.logf(`DENIED: %q %s@%s  (Licensed number of users already reached. (-4,342))`, f.Name, user, machine)
		return false
	}
	s.logf(`OUT: %q %s@%s  (%d licenses)`, f.Name, user, machine, count)
	seat := &Seat{Request: Request{User: user, Count: count}, From: s.now}
	line := fmt.Sprintf("    %s %s.acme.example /dev/tty (v9.1) (flex/27000 %d), start %s, %d licenses\n",
		user, machine, 100+len(f.Seats), s.now.Format("Mon 1/2 15:04"), count)
	f.Seats = append(f.Seats, seat)
	f.lines = append(f.lines, line)
	f.used += count
	f.Peak = max(f.Peak, f.used)
	s.scheduleAfter(lasts, func() {
		s.logf(`IN: %q %s@%s  (%d licenses)`, f.Name, user, machine, count)
		seat.Until = s.now
		f.used = f.used - count
		f.lines = slices.DeleteFunc(f.lines, func(x string) bool { return x == line })
		onReturn()
	})
	return true
}

// startProgram has somebody start a program, if it is a time for work.
func (s *flexNet) startProgram(f *Feature) {
	who := s.demand.IntN(40)
	lasts := s.randomDuration(3 * time.Hour)
	works := s.now.Weekday()%time.Saturday != 0 && s.now.Hour() >= 7 && s.now.Hour() < 17 || s.Busy && s.Until.Sub(s.now) < 4*time.Hour
	if works && !s.grant(f, fmt.Sprint("engineer", who), fmt.Sprint("cae-", who), 1, lasts, func() {}) {
		f.RefusedPeople++
	}
}

// startBuild has somebody compile some files side by side, each of which takes seconds.
func (s *flexNet) startBuild(f *Feature) {
	who := s.demand.IntN(40)
	for range 1 + s.demand.IntN(12) {
		starts := s.randomDuration(10 * time.Second)
		lasts := time.Second + s.randomDuration(20*time.Second)
		s.scheduleAfter(starts, func() { s.grant(f, fmt.Sprint("engineer", who), fmt.Sprint("cae-", who), 1, lasts, func() {}) })
	}
}

// submitFeatureJob starts a job. Its program needs some seconds before it asks the server, and fails if it is refused.
func (s *flexNet) submitFeatureJob(f *Feature) {
	ask := &fsmpb.Checkout{
		Pool: seats.MonitoredPoolName(Server, f.Name), Product: f.Name, User: "farm", Client: fmt.Sprint("node-", s.demand.IntN(8)),
		Count: 1 + s.demand.Uint64N(4), Ttl: seats.DefaultTTLMax, Queue: true, Holder: s.randomBytes(seats.HolderSize),
	}
	starts := s.randomDuration(10 * time.Second)
	lasts := s.randomDuration(2 * time.Hour)
	run := func(done func()) {
		s.scheduleAfter(starts, func() {
			f.Jobs++
			if !s.grant(f, ask.User, ask.Client, ask.Count, lasts, done) {
				f.RefusedJobs = append(f.RefusedJobs, Denial{Request: Request{Count: ask.Count}, At: s.now})
				done()
			}
		})
	}
	if s.Direct {
		run(func() {})
		return
	}
	onGrant := func(o *fsmpb.Outcome) {
		back := &fsmpb.CheckIn{Lease: o.GetLease().GetLease().GetId(), Holder: ask.Holder}
		run(func() { s.sendAndClaimOffers(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: back}}) })
	}
	o := s.sendAndClaimOffers(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: ask}})
	if o.GetTicket() == nil {
		onGrant(o)
		return
	}
	x := &job{program: program{holder: ask.Holder}, ticket: o.GetTicket().Ticket.Id}
	s.keepTicketAlive(x)
	s.waiting[x.ticket] = func() {
		claim := &fsmpb.ClaimOffer{Ticket: x.ticket, Holder: ask.Holder}
		delete(s.waiting, x.ticket)
		x.ticket = 0
		onGrant(s.sendAndClaimOffers(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: claim}}))
	}
}

// sendAndClaimOffers sends a command to licet, and has jobs claim the offers that come of it.
func (s *flexNet) sendAndClaimOffers(body *fsmpb.Body) *fsmpb.Outcome {
	o := s.must(s.sendAsProgram(body))
	for _, c := range seats.SeatChanges(o) {
		if c.Event == fsmpb.SeatEvent_SEAT_EVENT_OFFER_MADE {
			s.waiting[c.Ticket]()
		}
	}
	return o
}

// observe does each minute what `lmutil lmstat -a | licet observe` does. The last observation holds for a week.
func (s *flexNet) observe() {
	var text strings.Builder
	for _, f := range s.history.Features {
		fmt.Fprintf(&text, "Users of %s:  (Total of %d licenses issued;  Total of %d licenses in use)\n\n",
			f.Name, f.Issued, f.used+f.Reserved)
		if f.Reserved > 0 {
			fmt.Fprintf(&text, "\t%d RESERVATIONs for GROUP support (flex/27000)\n", f.Reserved)
		}
		text.WriteString(strings.Join(f.lines, "") + "\n")
	}
	status, err := serverstatus.Read(strings.NewReader(text.String()))
	s.fail(err)
	interval := time.Minute
	if s.Log != "" {
		interval = LoggedPolls
	}
	o := serverstatus.Options{Server: Server, ValidFor: uint32(5 * interval / time.Second)}
	if s.Until.Sub(s.now) <= 2*interval {
		o.ValidFor = monitoring.MaxValidFor
	}
	for _, o.Log = range s.readNewLogLines(status, &o) {
		parts, _ := status.Parts(o)
		s.sendAndClaimOffers(serverstatus.Command(parts[0]))
	}
	s.scheduleAfter(interval, s.observe)
}
