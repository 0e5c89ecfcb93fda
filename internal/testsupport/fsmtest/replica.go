package fsmtest

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// TB is the interface that helpers need from a test, a benchmark or a rapid check.
type TB interface {
	Helper()
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

// A Replica's log counts as short while it has fewer entries and bytes than this. See isCheckDue.
const (
	checkedSteps = 256
	checkedBytes = 1 << 20
)

// ChecksSeats makes each Replica look for a SeatsFault after every command. Set it before the tests of a package run.
var ChecksSeats bool

// replicaTerm is the Raft term of all entries.
const replicaTerm = 1

// Replica applies commands to a state machine as a Raft log would, and checks that the state stays consistent.
type Replica struct {
	T     TB
	State *fsm.State
	Log   [][]byte
	// Now is the wall time of the next entry.
	Now time.Time
	// Requests counts the request ids that have been used.
	Requests  int
	logBytes  int
	followers Followers
}

// NewReplica returns a replica of an initialised cluster without any contracts.
func NewReplica(t TB) *Replica {
	t.Helper()
	r := &Replica{T: t, State: fsm.New(), Now: Epoch}
	r.Must(InitialiseBody())
	return r
}

// replicaAfterOutage is NewReplica with a lease clock that is three hours behind the wall clock, so that code which
// confuses the two fails.
func replicaAfterOutage(t TB) *Replica {
	t.Helper()
	r := &Replica{T: t, State: fsm.New(), Now: Epoch.Add(-3 * time.Hour)}
	r.Must(InitialiseBody())
	r.JumpClock(Epoch)
	return r
}

// Do applies one command in an entry of its own, under a new request id.
func (r *Replica) Do(body *fsmpb.Body) *fsmpb.Outcome {
	r.T.Helper()
	r.Requests++
	return r.Send(fmt.Sprintf("r%d", r.Requests), body)
}

// Send applies one command in an entry of its own, under the given request id.
func (r *Replica) Send(id string, body *fsmpb.Body) *fsmpb.Outcome {
	r.T.Helper()
	command := MustCommand(r.T, id, body)
	data := MustEntry(r.T, replicaTerm, r.Now, command)
	var was *fsm.View
	if ChecksSeats && r.isShort() {
		was = r.State.View()
	}
	outcomes, err := r.State.Apply(r.State.LastIndex+1, replicaTerm, data)
	if err != nil {
		r.T.Fatal(err)
	}
	r.Log = append(r.Log, data)
	r.logBytes += len(data)
	CheckRefusalText(r.T, outcomes[0].Refusal)
	if r.isCheckDue() {
		CheckDerived(r.T, r.State)
		r.followers.Check(r.T, r.State.View(), r.Now.UnixMilli())
	}
	if was != nil {
		r.checkSeats(was, command, outcomes)
	}
	return outcomes[0]
}

// isCheckDue reports whether to check the state's derived data, such as its counts, now. The check reads the whole
// state. So it runs after each command only while the log is short, and later whenever the log's length has doubled.
func (r *Replica) isCheckDue() bool {
	n := len(r.Log)
	isPowerOfTwo := n&(n-1) == 0
	return r.isShort() || isPowerOfTwo
}

func (r *Replica) isShort() bool { return len(r.Log) < checkedSteps && r.logBytes < checkedBytes }

func (r *Replica) checkSeats(was *fsm.View, c *fsmpb.Command, outcomes []*fsmpb.Outcome) {
	r.T.Helper()
	if fault := SeatsFault(was, r.State.View(), outcomes); fault != "" {
		r.T.Fatalf("after %s: %s", trail.CommandName(c), fault)
	}
}

// Must applies a command, and fails the test unless it succeeds.
func (r *Replica) Must(body *fsmpb.Body) *fsmpb.Outcome {
	r.T.Helper()
	o := r.Do(body)
	if o.Refusal != nil {
		r.T.Fatalf("refused: %s", refusals.Detail(o.Refusal))
	}
	return o
}

// MustFail applies a command, and fails the test unless it ends with the given error code.
func (r *Replica) MustFail(code refusals.Code, body *fsmpb.Body) *fsmpb.Refusal {
	r.T.Helper()
	o := r.Do(body)
	if o.Refusal.GetCode() != string(code) {
		r.T.Fatalf("refusal %q instead of %q: %v", o.Refusal.GetCode(), code, o)
	}
	return o.Refusal
}

// MustVia is like Must, for a request that arrives at the given node. That node becomes the lease's home node (Anchor),
// which can keep renewing the lease during a network partition. The entry is not added to Log.
func (r *Replica) MustVia(node string, body *fsmpb.Body) *fsmpb.Outcome {
	r.T.Helper()
	r.Requests++
	c := MustCommand(r.T, fmt.Sprint("r", r.Requests), body)
	c.Anchor = node
	outcomes, err := r.State.Apply(r.State.LastIndex+1, replicaTerm, MustEntry(r.T, replicaTerm, r.Now, c))
	if err != nil || outcomes[0].Refusal != nil {
		r.T.Fatalf("got the error %v and the outcomes %v, want success", err, outcomes)
	}
	return outcomes[0]
}

// SetRules sets the revision of the state machine's behaviour. Unlike an upgrade, it can go back to an earlier
// revision.
func (r *Replica) SetRules(rules uint32) {
	m := store.Edit(r.State.Meta)
	m.Rules = rules
	r.State.SetMetaAndRules(m)
}

// JumpClock moves the leader's wall clock to the given time, and expires everything that is then due.
func (r *Replica) JumpClock(to time.Time) {
	r.T.Helper()
	r.Now = to
	// PauseMs keeps the jump from counting on the lease clock, by which leases expire.
	data, err := fsm.EncodeEntry(&fsmpb.Entry{
		Term: replicaTerm, WallMs: to.UnixMilli(), PauseMs: to.UnixMilli() - r.State.Now.WallMs,
	})
	if err == nil {
		_, err = r.State.Apply(r.State.LastIndex+1, replicaTerm, data)
	}
	if err != nil {
		r.T.Fatal(err)
	}
	r.Must(ExpireBody())
}

// LeaseMs returns what the lease clock shows at a wall time, if there is no further outage.
func (r *Replica) LeaseMs(at time.Time) int64 { return at.UnixMilli() - r.State.Now.PauseMs }

// SetClockBack sets the cluster's wall clock back. It checks that the lease clock, by which leases expire, doesn't
// move.
func (r *Replica) SetClockBack(to time.Time) *fsmpb.ClockSet {
	r.T.Helper()
	leaseClockBefore := r.State.Now.LeaseMs()
	r.Now = to
	const forward = false
	done := r.Must(SetClockBody(forward)).GetClockSet()
	Equal(r.T, "the lease clock", r.State.Now.LeaseMs(), leaseClockBefore)
	CheckState(r.T, r.State)
	CheckRestored(r.T, r.State)
	return done
}

// Accounts gives direct access to the tables of package accounts, without a command.
func (r *Replica) Accounts() *accounts.State {
	return accounts.NewState(r.State.AccountTables(), &r.State.Current)
}

// Notices gives direct access to the tables of package notices, without a command.
func (r *Replica) Notices() *notices.State {
	return notices.NewState(r.State.NoticeTables(), &r.State.Current)
}

// Contracts gives direct access to the tables of package contracts, without a command.
func (r *Replica) Contracts() *contracts.State {
	return contracts.NewState(r.State.ContractTables(), &r.State.Current)
}

// Leases gives direct access to the tables of package leases, without a command.
func (r *Replica) Leases() *leases.State {
	return leases.NewState(r.State.LeaseTables(), &r.State.Current)
}

// Queue gives direct access to the tables of package queue, without a command.
func (r *Replica) Queue() *queue.State {
	return queue.NewState(r.State.QueueTables(), &r.State.Current)
}

// Seats gives direct access to the tables of package seats, without a command.
func (r *Replica) Seats() *seats.State { return SeatsOf(r.State) }

// SeatsOf is Replica.Seats for any state. Each result has its own marks of the queues to serve.
func SeatsOf(s *fsm.State) *seats.State {
	state := seats.NewState(&s.Tables, &s.Current)
	state.Fork = func() *seats.State { return SeatsOf(s.View().Fork()) }
	return state
}

// MustCommand wraps a body in a command of Actor, with the given request id.
func MustCommand(t TB, id string, body *fsmpb.Body) *fsmpb.Command {
	t.Helper()
	c, err := fsm.NewCommand(Actor, id, body)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// MustEntry encodes a log entry with the given commands.
func MustEntry(t TB, term uint64, now time.Time, commands ...*fsmpb.Command) []byte {
	t.Helper()
	data, err := fsm.EncodeEntry(&fsmpb.Entry{Term: term, WallMs: now.UnixMilli(), Commands: commands})
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// BareReplica applies commands to a state, one in each entry. Unlike Replica, it checks nothing.
type BareReplica struct {
	T     TB
	State *fsm.State
	Now   time.Time
	Index int
}

// NewBareReplica returns a BareReplica of an initialised cluster.
func NewBareReplica(t TB) *BareReplica {
	r := &BareReplica{T: t, State: fsm.New(), Now: Epoch}
	r.Do(InitialiseBody())
	return r
}

// Do applies one command under a new request id.
func (r *BareReplica) Do(body *fsmpb.Body) *fsmpb.Outcome {
	r.Index++
	command := MustCommand(r.T, fmt.Sprint("token-", r.Index), body)
	outcomes, err := r.State.Apply(uint64(r.Index), replicaTerm, MustEntry(r.T, replicaTerm, r.Now, command))
	if err != nil {
		r.T.Fatal(err)
	}
	return outcomes[0]
}
