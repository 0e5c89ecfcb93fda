package homenode

import (
	"crypto/ed25519"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/atomicfile"
)

const name = "lyon/lyon#0"

// world is a cluster's state, and an anchor whose own state and wall clock may differ.
type world struct {
	*HomeNode
	t       *testing.T
	dir     string
	state   *fsm.State
	view    *fsm.View
	now     time.Time
	applied time.Time
	skew    time.Duration
}

// newWorld has lease 1, which lasts a minute and rides out an hour.
func newWorld(t *testing.T) *world {
	w := &world{t: t, dir: t.TempDir(), state: fsm.New(), now: time.Date(2026, 3, 1, 10, 0, 0, 0, time.UTC)}
	w.restart()
	pool := &fsmpb.Pool{
		Name: "p", Contract: contracts.ResourceContractKey("p"), Size: 2, TtlMin: 10, TtlDefault: 60, RideOut: 3600,
		Products: []*fsmpb.PoolProduct{{Name: "f"}},
	}
	w.commit(&fsmpb.Body{
		Kind: &fsmpb.Body_Initialise{
			Initialise: &fsmpb.Initialise{
				ClusterId: "c", SigningKey: make([]byte, ed25519.PublicKeySize), Rules: rules.Newest,
			},
		},
	})
	w.commit(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: pool}}})
	w.commit(&fsmpb.Body{
		Kind: &fsmpb.Body_Checkout{
			Checkout: &fsmpb.Checkout{Pool: "p", Product: "f", User: "ann", Client: "ws", Holder: renewal.Holder},
		},
	})
	return w
}

var renewal = &fsmpb.Renew{Lease: 1, Holder: make([]byte, leases.HandleHashSize)}

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) restart() {
	var err error
	w.HomeNode, err = Open(w.dir, Options{
		Now:         func() (wall, steady time.Time) { return w.now.Add(w.skew), w.now },
		LastApplied: func() (*fsm.View, time.Time) { return w.view, w.applied },
		MaxSkew:     func() time.Duration { return 5 * time.Second },
	})
	w.applied = w.now
	w.check(err)
}

func (w *world) commit(body *fsmpb.Body) {
	w.t.Helper()
	w.RecordOutcome(w.commitVia(name, body), w.now.Add(w.skew), w.now)
	w.check(w.Save(true))
}

func (w *world) commitVia(node string, body *fsmpb.Body) *fsmpb.Outcome {
	w.t.Helper()
	index := w.state.View().Index() + 1
	c, err := fsm.NewCommand("operator", fmt.Sprint(index), body)
	w.check(err)
	c.Anchor = node
	data, err := fsm.EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: w.now.UnixMilli(), Commands: []*fsmpb.Command{c}})
	w.check(err)
	outcomes, err := w.state.Apply(index, 1, data)
	w.check(err)
	if outcomes[0].Refusal != nil {
		w.t.Fatalf("the command was rejected: %v", refusals.Detail(outcomes[0].Refusal))
	}
	w.view, w.applied = w.state.View(), w.now
	return outcomes[0]
}

func (w *world) pass(d time.Duration) {
	w.now = w.now.Add(d)
	w.check(w.Save(false))
}

func (w *world) extends(want bool) {
	w.t.Helper()
	o, err := w.Extend(renewal, name)
	w.check(err)
	if (o.GetLease() != nil) != want {
		w.t.Fatalf("the anchor answers %v", o)
	}
}

// confirms asks the anchor as the leader does, and checks whether that would free the lease.
func (w *world) confirms(want bool) {
	w.t.Helper()
	c, err := w.ConfirmEnds(&fsmpb.Confirmation{Node: name, EndedMs: w.now.UnixMilli(), Index: w.view.Index()})
	w.check(err)
	if w.view.ConfirmationHasEffect(c) != want {
		w.t.Fatalf("the anchor confirms %v", c)
	}
}

func (w *world) revoke() {
	w.commit(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: 1}}})
}

// S3: an extension holds the confirmation back until it has run out, also across restarts.
func TestExtendOrConfirm(t *testing.T) {
	for _, revoked := range []bool{false, true} {
		for restarts := range 3 {
			t.Run(fmt.Sprint(revoked, restarts), func(t *testing.T) {
				w := newWorld(t)
				w.pass(10 * time.Minute)
				w.extends(true)
				older := w.view
				if revoked {
					w.revoke()
				}
				for range restarts {
					w.restart()
				}
				w.pass(time.Minute)
				w.confirms(false)
				w.pass(time.Second)
				w.confirms(true)
				w.extends(false)
				w.view = older
				w.restart()
				w.extends(false)
			})
		}
	}
}

// S3: a revocation that the anchor has confirmed holds after a restart with an older state.
func TestOlderStateExtendsNothing(t *testing.T) {
	w := newWorld(t)
	older := w.view
	w.revoke()
	w.confirms(true)
	w.view = older
	w.restart()
	w.extends(false)
}

// S3: once the holder has renewed through the log, other seats come back on time.
func TestRenewalOvertakesAnExtension(t *testing.T) {
	w := newWorld(t)
	w.pass(10 * time.Minute)
	w.extends(true)
	w.pass(20 * time.Second)
	w.commit(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: renewal}})
	now := w.now.UnixMilli()
	if c, err := w.ConfirmEnds(
		&fsmpb.Confirmation{Node: name, EndedMs: now},
	); err != nil || c.EndedMs != now ||
		w.IsExtending() {
		t.Errorf("Confirm returned %v, %v; want the full confirmation and no running extension", c, err)
	}
}

// S3: as a partition ends, a client can reach the quorum before its home node does. The node must remain a home node
// until the next renewal, in case the partition returns.
func TestRenewalElsewhereKeepsTheHomeNode(t *testing.T) {
	w := newWorld(t)
	w.pass(10 * time.Minute)
	w.extends(true)
	w.pass(5 * time.Second)
	w.commitVia("paris/paris#0", &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: renewal}})
	w.confirms(false)

	w.pass(15 * time.Second)
	w.extends(true)

	// A client that has moved for good asks for no further extension.
	w.pass(61 * time.Second)
	w.confirms(true)
}

// S2: the bound holds whatever the anchor's wall clock shows, and whenever it applied the entry.
func TestBound(t *testing.T) {
	for what, upset := range map[string]func(*world){
		"plain":             func(*world) {},
		"clock set back":    func(w *world) { w.skew = -time.Hour },
		"applied late":      func(w *world) { w.applied = w.now },
		"restart":           (*world).restart,
		"set back, restart": func(w *world) { w.skew = -time.Hour; w.pass(time.Second); w.restart() },
	} {
		t.Run(what, func(t *testing.T) {
			w := newWorld(t)
			w.pass(30 * time.Minute)
			w.extends(true)
			upset(w)
			w.pass(30 * time.Minute)
			w.extends(true)
			w.pass(time.Minute)
			w.extends(false)
		})
	}
}

// S5: a site that has been without power may have been declared dark.
func TestNoExtensionAfterAnOutage(t *testing.T) {
	for _, outage := range []time.Duration{5 * time.Minute, -time.Hour} {
		w := newWorld(t)
		w.pass(time.Minute)
		w.extends(true)
		w.skew = outage
		w.restart()
		w.extends(false)
		w.pass(time.Second)
		w.restart()
		w.extends(false)
	}
}

func TestDamagedFile(t *testing.T) {
	w := newWorld(t)
	w.check(os.WriteFile(filepath.Join(w.dir, File), []byte("{"), 0o600))
	if _, err := Open(w.dir, w.options); err == nil {
		t.Error("the node starts without its promises")
	}
}

// A slow disk holds up only those who need what is being written.
func TestExtendsWhileItSaves(t *testing.T) {
	w := newWorld(t)
	w.pass(10 * time.Minute)
	w.extends(true)
	writes := 0
	w.writeFile = func(path string, text []byte) error {
		writes++
		if !w.mu.TryLock() {
			t.Fatal("the lock is held while the file is written")
		}
		w.mu.Unlock()
		w.extends(true)
		return atomicfile.WriteDurably(path, text)
	}
	w.pass(time.Second)
	if writes != 1 {
		t.Errorf("the file was written %d times", writes)
	}
}

// renewFor commits a renewal with another lease time, and leaves it to the caller to save.
func (w *world) renewFor(seconds uint32) *fsmpb.Renew {
	short := &fsmpb.Renew{Lease: 1, Holder: renewal.Holder, Ttl: seconds}
	w.RecordOutcome(w.commitVia(name, fsm.BodyOf(short)), w.now, w.now)
	return short
}

func breakDisk(string, []byte) error { return os.ErrPermission }

// S2, S3: the first extension of a short lease doesn't wait for the disk, and yet holds after a crash.
func TestShortLeasesAreSavedInAdvance(t *testing.T) {
	for seconds, inAdvance := range map[uint32]bool{30: true, 31: false} {
		w := newWorld(t)
		w.pass(time.Minute)
		short := w.renewFor(seconds)
		w.pass(10 * time.Second)
		if WasExtending(w.dir) {
			t.Errorf("with leases of %d s, the node counts as extending before it has extended", seconds)
		}
		w.writeFile = breakDisk
		if o, err := w.Extend(short, name); (o.GetLease() != nil) != inAdvance {
			t.Errorf("with leases of %d s, Extend without a disk returned %v, %v", seconds, o, err)
		}

		w.commitVia(name, fsm.BodyOf(&fsmpb.Revoke{Lease: 1}))
		w.restart()
		if inAdvance {
			w.pass(30 * time.Second)
			w.confirms(false)
			w.pass(time.Second)
		}
		w.confirms(true)
	}
}

// S3: what was saved in advance holds back no seat after an orderly stop, or once the short leases are gone.
func TestSavingInAdvanceEnds(t *testing.T) {
	for what, end := range map[string]func(*world){
		"stop":      func(w *world) { w.check(w.Save(true)) },
		"no leases": func(w *world) { w.pass(29 * time.Second) },
	} {
		t.Run(what, func(t *testing.T) {
			w := newWorld(t)
			w.renewFor(30)
			w.pass(time.Second)
			end(w)
			w.commitVia(name, fsm.BodyOf(&fsmpb.Revoke{Lease: 1}))
			w.restart()
			w.confirms(true)
		})
	}
}

// S2: what a node saves in advance counts only once it is on disk.
func TestNoExtensionAheadOfTheDisk(t *testing.T) {
	w := newWorld(t)
	w.pass(time.Minute)
	short := w.renewFor(30)
	w.now = w.now.Add(10 * time.Second)
	w.writeFile = breakDisk
	if err := w.Save(false); err == nil {
		t.Fatal("the node has saved nothing in advance")
	}
	if o, err := w.Extend(short, name); o != nil || err == nil {
		t.Errorf("Extend with an unwritable disk returned %v, %v; want only an error", o, err)
	}
}

// S2: an extension that is not on disk is never given, not even to the next who asks.
func TestNoExtensionWithoutTheDisk(t *testing.T) {
	w := newWorld(t)
	w.pass(10 * time.Minute)
	w.writeFile = breakDisk
	for range 2 {
		if o, err := w.Extend(renewal, name); o != nil || err == nil {
			t.Errorf("Extend with an unwritable disk returned %v, %v; want only an error", o, err)
		}
	}
}

// S3: a node that leaves gives up its leases, but not one that it is extending.
func TestLeave(t *testing.T) {
	for _, extending := range []bool{false, true} {
		w := newWorld(t)
		if extending {
			w.pass(10 * time.Minute)
			w.extends(true)
		}
		w.commit(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{Confirmed: w.Leave(name)}}})
		if l, refusal := w.view.Lease(1); refusal != nil || (l.Anchor != nil) != extending {
			t.Errorf("extending %t: %v, %v", extending, l, refusal)
		}
		w.extends(false)
	}
}

// S7: only the latest resumption is extended, also after a restart, until the cluster takes over.
func TestLatestResumption(t *testing.T) {
	w := newWorld(t)
	resume := func(request string) *fsmpb.Renew {
		return &fsmpb.Renew{Lease: 1, Holder: renewal.Holder, Resumption: w.NextResumption(renewal, request)}
	}
	wantOnly := func(latest *fsmpb.Renew, earlier ...*fsmpb.Renew) {
		t.Helper()
		for _, r := range append(earlier, latest) {
			o, err := w.Extend(r, name)
			w.check(err)
			refused := refusals.Fact(o.GetRefusal(), "cause").GetText() == "resumed"
			if o == nil || refused == (r == latest) {
				t.Errorf("resumption %d gets %v, and the latest is %d", r.Resumption, o, latest.Resumption)
			}
		}
	}
	first := resume("a")
	w.extends(true) // the node has not accepted the number yet
	wantOnly(first)
	second := resume("b")
	wantOnly(second)
	if retry := resume("b"); retry.Resumption != second.Resumption {
		t.Errorf("a retry gets the number %d, want %d", retry.Resumption, second.Resumption)
	}
	w.skew = -time.Second
	w.restart()
	wantOnly(second, renewal, first)
	third := resume("c")
	wantOnly(third)

	report := &fsmpb.ReportOutage{Resumptions: w.UnreportedResumptions()}
	w.commit(&fsmpb.Body{Kind: &fsmpb.Body_ReportOutage{ReportOutage: report}})
	w.commit(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: third}})
	wantOnly(third, renewal, second)
	if len(w.current.Resumptions) != 0 {
		t.Errorf("the record still has %v", w.current.Resumptions)
	}
}

// S2: a node that was extending nothing revives no lease that ended while it was down, however recently. That also
// covers the clients of 0.6.0, which don't say that their time has run out.
func TestNoExtensionOfALeaseThatEndedMeanwhile(t *testing.T) {
	for down, extends := range map[time.Duration]bool{54 * time.Second: true, time.Minute: false} {
		w := newWorld(t)
		w.now = w.now.Add(down)
		w.restart()
		w.extends(extends)
	}
}
