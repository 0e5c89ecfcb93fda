// Package company gives a cluster the history of a company, for tests, measurements and the demo.
// It plays the company's requests on the real state machine with a simulated clock, so a year takes
// seconds or minutes. The same options always give the same events. It is not a stable API.
//
// The numbers below are assumptions, not measurements:
//
//   - A person works 220 days a year, starts between 7:00 and 10:00 UTC, and opens two programs a
//     day. A program runs for 20 minutes to 9 hours, 4 on average, and renews every 100 s.
//   - One program in ten stays open overnight, and one in fifty crashes. One person in twenty
//     borrows a seat once a month.
//   - A farm asks for 20 seats an hour for each 1,000 people, 1 to 16 at once, and queues.
//   - One pool in five is full on most afternoons. One product is short at one site and idle at the
//     others, one is short everywhere, and one is hardly used.
//   - Half of the denied people try again each minute. One script tries every second.
//   - Use grows by a fifth in a year. August and the last week of December are quiet.
//   - A directory is synchronised each night. One person in a hundred comes or leaves each month.
package company

import (
	"crypto/ed25519"
	"time"

	"github.com/licet/licet/fsm"
)

// Size says how big a company is. Each vendor has one contract, and each pool one product.
type Size struct{ People, Vendors, Products, Pools int }

// The usual sizes.
var (
	Small = Size{People: 150, Vendors: 3, Products: 6, Pools: 12}
	Large = Size{People: 5000, Vendors: 12, Products: 60, Pools: 220}
)

// LoggedPolls is the interval between observations of a server that has a debug log. The log fills the gaps, and a long
// interval makes the simulation faster.
const LoggedPolls = time.Hour

// Options describe the history to simulate.
type Options struct {
	// Without people, the company has only the FlexNet server.
	Size
	// Customers, if set, simulates a vendor who hosts this many customers, instead of a company. Each customer has
	// Size.People users, and the other sizes are ignored.
	Customers   int
	From, Until time.Time
	// Heartbeats is the length of the final period in which programs renew their leases and keep their tickets alive.
	// Before that, to save time, programs ask for a lease that covers their whole run, and the script that normally
	// retries every second does so every five minutes.
	Heartbeats time.Duration
	// Busy makes Until the afternoon of a working day, with full pools and a queue. Without
	// heartbeats, the seats that are then in use stay for a week.
	Busy bool
	// Model sets the company up as the manual recommends: the departments are groups in licet, the pools have the
	// default partition grace period, and no token expires soon. The demand is the same as without it.
	Model bool
	// Watched is how long before Until licet begins to monitor a FlexNet server, or 0 if there is none. With Direct,
	// that server's jobs don't ask licet first.
	Watched time.Duration
	Direct  bool
	// Log, if set, is the file to which that server writes its debug log, which is rotated each month. The server then
	// also has a compiler, whose checkouts last for seconds, and licet observes it only once in LoggedPolls.
	Log string
	// Growth is by how much people's use grows in a year. It is a fifth unless it is set.
	Growth float64
	// Seed determines the people and their demand. Sizes overrides the sizes of pools without changing the demand.
	Seed  uint64
	Sizes map[string]uint64
	// Record keeps the seats and denials in the History.
	Record bool
	// Vendor signs the contracts. The cluster must trust it.
	Vendor ed25519.PrivateKey
}

// History records the events as the company's programs saw them. It is independent of the audit trail, so tests can
// check reports against it.
type History struct {
	Pools []*Pool
	// Seats and Denials are empty without Options.Record. Both are in order of time.
	Seats   []*Seat
	Denials []Denial
	// Features are those of the FlexNet server.
	Features []*Feature
	// Rows counts all commands, and Renewals those that renewed a seat.
	Rows, Renewals int

	template *fsm.View
	options  Options
}

// Request says who asks for which seats.
type Request struct {
	Pool                    *Pool
	User, Group, CostCentre string
	Count                   uint64
}

// Seat is the time for which a request held its seats, counted from the offer if it had queued.
type Seat struct {
	Request
	// Until is zero if the seats are still in use.
	From, Until time.Time
}

// Denial is a request that was denied or queued.
type Denial struct {
	Request
	At     time.Time
	Queued bool
}
