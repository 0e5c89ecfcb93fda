package company

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/monitor/serverstatus"
)

// Server is the name under which licet monitors the FlexNet server.
const Server = "cae"

const (
	flexNetEngineers      = 40
	flexNetFarmHosts      = 8
	maxFilesPerBuild      = 12
	maxSeatsPerFeatureJob = 4
	// A job asks the server within maxJobDelay of its start, and then runs for up to maxJobDuration.
	maxJobDelay, maxJobDuration = 10 * time.Second, 2 * time.Hour
	// firstLmstatHandle is the number by which lmstat identifies a feature's first checkout.
	firstLmstatHandle = 100
)

// Feature is the history of one feature of the FlexNet server, as that server saw it.
type Feature struct {
	Name             string
	Issued, Reserved uint64
	// Seats and Denials name their users as USER@HOST.
	Seats []*Seat
	// Jobs counts the jobs that asked the server. RefusedJobs lists the denied jobs, and RefusedPeople counts the
	// denied requests of people.
	Jobs, RefusedPeople int
	RefusedJobs         []Denial
	// Denials has all of its denials, and Peak the most seats that were in use.
	Denials []Denial
	Peak    uint64

	used uint64
	// lines has lmstat's line for each current checkout.
	lines []string
}

// flexNet simulates a FlexNet license server that licet monitors. People get their seats from it directly. Batch jobs
// normally first wait in licet's queue until the server has room, and then ask the server too.
type flexNet struct {
	*company
	// demand is a separate generator, so that the demand is the same whether or not jobs queue in licet first.
	demand *rand.Rand
	// waiting has a function for each job in licet's queue, by ticket. When licet offers seats to the ticket, the
	// function claims them and starts the job.
	waiting map[uint64]func()
	log     flexLog
}

func (s *flexNet) hasDebugLog() bool { return s.Log != "" }

// startFlexNet creates the server's features, and schedules their use and licet's observations.
func (c *company) startFlexNet() {
	s := &flexNet{company: c, demand: rand.New(rand.NewPCG(3, 4)), waiting: map[uint64]func(){}}
	stress := &Feature{Name: "stress", Issued: 16, Reserved: 1}
	flow := &Feature{Name: "flow", Issued: 20}
	c.history.Features = []*Feature{stress, flow}
	if s.hasDebugLog() {
		// A compiler's checkouts last only seconds, so licet can see them only in the log.
		compile := &Feature{Name: "compile", Issued: 32}
		c.history.Features = append(c.history.Features, compile)
		s.repeatRandomly(2*time.Hour, func() { s.startBuild(compile) })
		s.startLog()
	}
	for _, f := range c.history.Features {
		if size := c.Sizes[pools.MonitoredPoolName(Server, f.Name)]; size != 0 {
			f.Issued = size
		}
	}
	// History.Replay repeats a simulation with other sizes. It discards the log, and then needs no observations.
	if discardsLog := c.Log == os.DevNull; !discardsLog {
		s.observe()
	}
	if c.Model {
		c.makeModelFeatures()
	}
	s.repeatRandomly(12*time.Minute, func() { s.startProgram(stress) })
	s.repeatRandomly(30*time.Minute, func() { s.startProgram(flow) })
	s.repeatRandomly(20*time.Minute, func() { s.submitFeatureJob(stress) })
}

func (s *flexNet) repeatRandomly(mean time.Duration, do func()) {
	delay := time.Duration(s.demand.ExpFloat64() * float64(mean))
	s.scheduleAfter(delay, func() {
		do()
		s.repeatRandomly(mean, do)
	})
}

func (s *flexNet) randomDuration(limit time.Duration) time.Duration {
	return time.Duration(s.demand.Int64N(int64(limit)))
}

// grant checks seats out for a duration, and reports whether they were free. It calls onReturn after the check-in.
func (s *flexNet) grant(f *Feature, user, machine string, count uint64, duration time.Duration, onReturn func()) bool {
	request := Request{User: user + "@" + machine, Count: count}
	if f.used+f.Reserved+count > f.Issued {
		f.Denials = append(f.Denials, Denial{Request: request, At: s.now})
		s.logf(`DENIED: %q %s@%s  (Licensed number of users already reached. (-4,342))`, f.Name, user, machine)
		return false
	}
	s.logf(`OUT: %q %s@%s  (%d licenses)`, f.Name, user, machine, count)
	seat := &Seat{Request: request, From: s.now}
	line := fmt.Sprintf("    %s %s.acme.example /dev/tty (v9.1) (flex/27000 %d), start %s, %d licenses\n",
		user, machine, firstLmstatHandle+len(f.Seats), s.now.Format("Mon 1/2 15:04"), count)
	f.Seats = append(f.Seats, seat)
	f.lines = append(f.lines, line)
	f.used += count
	f.Peak = max(f.Peak, f.used)
	s.scheduleAfter(duration, func() {
		s.logf(`IN: %q %s@%s  (%d licenses)`, f.Name, user, machine, count)
		seat.Until = s.now
		f.used -= count
		f.lines = slices.DeleteFunc(f.lines, func(other string) bool { return other == line })
		onReturn()
	})
	return true
}

// startProgram has an engineer start a program, during working hours only.
func (s *flexNet) startProgram(f *Feature) {
	engineer := s.demand.IntN(flexNetEngineers)
	duration := s.randomDuration(3 * time.Hour)
	isWeekday := s.now.Weekday() != time.Saturday && s.now.Weekday() != time.Sunday
	inOfficeHours := isWeekday && s.now.Hour() >= 7 && s.now.Hour() < 17
	// The option Busy makes the simulation end like the afternoon of a working day, whatever the time is.
	inBusyFinalHours := s.Busy && s.Until.Sub(s.now) < 4*time.Hour
	if !inOfficeHours && !inBusyFinalHours {
		return
	}
	granted := s.grant(f, fmt.Sprint("engineer", engineer), fmt.Sprint("cae-", engineer), 1, duration, func() {})
	if !granted {
		f.RefusedPeople++
	}
}

// startBuild has somebody compile some files side by side, each of which takes seconds.
func (s *flexNet) startBuild(f *Feature) {
	engineer := s.demand.IntN(flexNetEngineers)
	for range 1 + s.demand.IntN(maxFilesPerBuild) {
		delay := s.randomDuration(10 * time.Second)
		duration := time.Second + s.randomDuration(20*time.Second)
		s.scheduleAfter(delay, func() {
			s.grant(f, fmt.Sprint("engineer", engineer), fmt.Sprint("cae-", engineer), 1, duration, func() {})
		})
	}
}

// submitFeatureJob starts a job. Its program needs some seconds before it asks the server, and fails if it is refused.
func (s *flexNet) submitFeatureJob(f *Feature) {
	checkout := &fsmpb.Checkout{
		Pool:    pools.MonitoredPoolName(Server, f.Name),
		Product: f.Name,
		User:    "farm",
		Client:  fmt.Sprint("node-", s.demand.IntN(flexNetFarmHosts)),
		Count:   1 + s.demand.Uint64N(maxSeatsPerFeatureJob),
		Ttl:     pools.DefaultTTLMax,
		Queue:   true,
		Holder:  s.randomBytes(leases.HandleHashSize),
	}
	delay := s.randomDuration(maxJobDelay)
	duration := s.randomDuration(maxJobDuration)
	// run starts the job's program, and calls done when the program has finished or was denied.
	run := func(done func()) {
		s.scheduleAfter(delay, func() {
			f.Jobs++
			if !s.grant(f, checkout.User, checkout.Client, checkout.Count, duration, done) {
				f.RefusedJobs = append(f.RefusedJobs, Denial{Request: Request{Count: checkout.Count}, At: s.now})
				done()
			}
		})
	}
	if s.Direct { // jobs go straight to the FlexNet server, without queueing in licet
		run(func() {})
		return
	}
	s.queueFeatureJob(checkout, run)
}

// queueFeatureJob checks a job's seats out from licet, and waits in the queue if necessary. It then runs the job, and
// checks the seats in when the job is done.
func (s *flexNet) queueFeatureJob(checkout *fsmpb.Checkout, run func(done func())) {
	onGrant := func(o *fsmpb.Outcome) {
		checkIn := &fsmpb.CheckIn{Lease: o.GetLease().GetLease().GetId(), Holder: checkout.Holder}
		run(func() { s.sendAndClaimOffers(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: checkIn}}) })
	}
	o := s.sendAndClaimOffers(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}})
	if grantedAtOnce := o.GetTicket() == nil; grantedAtOnce {
		onGrant(o)
		return
	}
	j := &job{program: program{holder: checkout.Holder}, ticket: o.GetTicket().Ticket.Id}
	s.keepTicketAlive(j)
	s.waiting[j.ticket] = func() {
		claim := &fsmpb.ClaimOffer{Ticket: j.ticket, Holder: checkout.Holder}
		delete(s.waiting, j.ticket)
		j.ticket = 0 // stops keepTicketAlive
		onGrant(s.sendAndClaimOffers(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: claim}}))
	}
}

// sendAndClaimOffers sends a command to licet, and has jobs claim the offers that come of it.
func (s *flexNet) sendAndClaimOffers(body *fsmpb.Body) *fsmpb.Outcome {
	o := s.must(s.sendFrom(sites[0], maxJobDelay+maxJobDuration, body))
	for _, c := range seats.SeatChanges(o) {
		if c.Event == fsmpb.SeatEvent_SEAT_EVENT_OFFER_MADE {
			s.waiting[c.Ticket]()
		}
	}
	return o
}

// lmstatOutput returns what `lmutil lmstat -a` would print now.
func (s *flexNet) lmstatOutput() string {
	var text strings.Builder
	for _, f := range s.history.Features {
		fmt.Fprintf(&text, "Users of %s:  (Total of %d licenses issued;  Total of %d licenses in use)\n\n",
			f.Name, f.Issued, f.used+f.Reserved)
		if f.Reserved > 0 {
			fmt.Fprintf(&text, "\t%d RESERVATIONs for GROUP support (flex/27000)\n", f.Reserved)
		}
		text.WriteString(strings.Join(f.lines, "") + "\n")
	}
	return text.String()
}

// observe does what `lmutil lmstat -a | licet observe` does, and schedules its own next call.
func (s *flexNet) observe() {
	status, err := serverstatus.Read(strings.NewReader(s.lmstatOutput()))
	s.fail(err) // does nothing if err is nil
	interval := time.Minute
	if s.hasDebugLog() {
		interval = LoggedPolls // a longer interval, since the log fills the gaps
	}
	validFor := 5 * interval
	options := serverstatus.Options{Server: Server, ValidFor: uint32(validFor / time.Second)}
	if isNearEnd := s.Until.Sub(s.now) <= 2*interval; isNearEnd {
		// No observations follow the simulation, so keep the last ones valid for as long as possible.
		options.ValidFor = monitoring.MaxValidFor
	}
	// Each batch of log lines is sent with the status. Without a log, there is one empty batch.
	for _, batch := range s.readNewLogLines(status, &options) {
		options.Log = batch
		parts, _ := status.ObservationParts(options) // such a small status has only one part
		s.sendAndClaimOffers(serverstatus.Command(parts[0]))
	}
	s.scheduleAfter(interval, s.observe)
}
