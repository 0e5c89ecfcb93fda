//go:build differential

package seats_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

var (
	replayProgram = flag.String("replay", "", "fsm/testdata/replay, built in a copy of the latest release")
	recordIn      = flag.String("record", "", "a directory in which to save the histories, with the release's digests")
)

// D1: at each released revision of the rules, random histories have the same outcomes and digests as in the latest
// release.
func TestSameAsLatestRelease(t *testing.T) {
	for revision := range Releases[len(Releases)-1].Rules + 1 {
		t.Run(fmt.Sprint("revision ", revision), func(t *testing.T) {
			t.Parallel()
			release := startReplay(t)
			var entries, leases, offers int
			var recorded []ReleasedHistory
			rapid.Check(t, func(t *rapid.T) {
				h := recordHistory(t, revision)
				h.Digest = release.compare(t, h)
				recorded = append(recorded, h.ReleasedHistory)
				entries += len(h.Entries)
				leases += int(h.run.State.Counters.LastLease - h.skippedLeases)
				offers += h.offers
			})
			if *recordIn != "" {
				WriteHistories(t, fmt.Sprintf("%s/random-%d.json.gz", *recordIn, revision), recorded)
			}

			t.Logf("%d entries, %d leases, %d offers", entries, leases, offers)
			if leases == 0 || offers == 0 {
				t.Error("the histories never got as far as a lease and an offer")
			}
		})
	}
}

// Q10: today's rules serve long queues in the same order as those of revision 8, which look at every ticket.
func TestSameAsLatestReleaseInLongQueues(t *testing.T) {
	var commands, compared, offers int
	rapid.Check(t, func(t *rapid.T) {
		m := newMixedRun(t, nil, rules.Newest)
		m.plainFarm = true // the release adds up neither a user's reservations nor their lingering seats
		m.apply = func(c *fsmpb.Command) *fsmpb.Outcome {
			before, got := m.applyAfterServing(c)
			released := &Replica{T: t, State: before.Fork()}
			released.SetRules(rules.Revision8)
			want := m.applyTo(released.State, c)

			commands++
			body, _ := fsm.DecodeBody(c.Body)
			if movedOtherwise(before, got, m.State, released.State) {
				return got // the release misses some moves, as TestOtherProductsDontHideMoves shows
			}
			if !allocateAlike(m.State, released.State) {
				return got // the release allocates in the order of a pool's contracts (rule U5)
			}

			compared++
			offers += len(m.State.OfferWaitsMs())
			Equal(t, fmt.Sprint(body, " lacks seats"), seats.LacksSeats(got.Refusal), seats.LacksSeats(want.Refusal))
			if !slices.Equal(whoHasSeats(m.State), whoHasSeats(released.State)) {
				t.Fatalf("%v changed\n%v\nwant\n%v\nin %v", body, got.SeatChanges, want.SeatChanges,
					(&mixedStep{mixedRun: m, was: before, now: before}).describe())
			}
			return got
		}
		m.playFarm(t)
	})

	t.Logf("%d of %d commands compared, with %d offers", compared, commands, offers)
	if compared < commands*9/10 || offers < compared/100 || offers == 0 {
		t.Error("too little was compared: want 90 % of the commands, and an offer in 1 % of those")
	}
}

func allocateAlike(a, b *fsm.State) bool {
	sameStock := func(x, y *pools.Pool) bool { return proto.Equal(x.Stock, y.Stock) }
	return slices.EqualFunc(a.PoolTable().Values(), b.PoolTable().Values(), sameStock)
}

// movedOtherwise reports whether a command has moved a lease to other contracts than the release leaves it in. That may
// be the lease that the command has just granted: once an offer is claimed, its seats can make room for a ticket (U4).
func movedOtherwise(before *fsm.View, o *fsmpb.Outcome, after, released *fsm.State) bool {
	chargeIn := func(v *fsm.View, id uint64, otherwise *fsmpb.Charge) *fsmpb.Charge {
		if l, ok := v.LeaseTable().Get(id); ok { // Lease would omit those that linger
			return v.StatusOfLease(l).Lease.Charge
		}
		return otherwise
	}
	now, then := after.View(), released.View()
	return slices.ContainsFunc(after.LeaseTable().Rows.Keys(), func(id uint64) bool {
		first, last := chargeIn(before, id, o.GetLease().GetLease().GetCharge()), chargeIn(now, id, nil)
		return !proto.Equal(first, last) && !proto.Equal(last, chargeIn(then, id, nil))
	})
}

// recordedHistory is a random history that stays at one revision of the rules, with today's results.
type recordedHistory struct {
	ReleasedHistory
	run      *mixedRun
	revision uint32
	commands []*fsmpb.Body
	outcomes []*fsmpb.Outcome
	digests  []string
	offers   int
	// backup is the state after the first lease. Restoring it skips lease ids.
	backup        *fsm.State
	skippedLeases uint64
}

func recordHistory(t *rapid.T, revision uint32) *recordedHistory {
	m := newMixedRun(t, map[[2]string]bool{}, revision)
	h := &recordedHistory{run: m, revision: revision}
	h.Snapshot = SnapshotBytes(t, m.State.View())
	m.apply = h.apply
	switch kind := Pick(t, "kind", "mixed", "borrows", "mixed", "resources", "mixed", "monitored", "farm"); {
	case kind == "farm" && revision >= 4:
		m.playFarm(t)
	case kind == "borrows":
		m.playBorrows(t, Pick(t, "one seat", seatmix.Seats...))
	case kind == "resources" && revision >= 4:
		m.playOwn(t)
	case kind == "monitored" && revision >= 5:
		m.playWatched(t)
	default:
		m.playMixed(t)
	}
	h.loseBorrows(t)
	return h
}

// loseBorrows restores an early backup, and has the laptops present their tokens.
func (h *recordedHistory) loseBorrows(t *rapid.T) {
	m := h.run
	if h.backup == nil {
		return
	}
	before := m.State.Counters.LastLease
	for _, body := range RestoreCommands(t, h.backup) {
		m.step(body)
	}
	h.skippedLeases = m.State.Counters.LastLease - before
	for _, l := range m.laptops {
		confirm := &fsmpb.ConfirmBorrow{Token: l.text, Ask: &fsmpb.Checkout{Holder: Holder(1)}}
		m.step(&fsmpb.Body{Kind: &fsmpb.Body_ConfirmBorrow{ConfirmBorrow: confirm}})
	}
}

// apply records a command, unless it would raise the revision.
func (h *recordedHistory) apply(c *fsmpb.Command) *fsmpb.Outcome {
	m := h.run
	body, _ := fsm.DecodeBody(c.Body)
	if put := body.GetPutPool(); put != nil {
		h.dropNewerSettings(put.Pool)
	}
	if observe := body.GetObserve(); observe != nil && h.revision < 6 {
		observe.Log = nil
		for _, f := range observe.Features {
			f.Queued, f.Logged, f.Ignored = 0, false, false
		}
	}
	c.Body = MustCommand(m.T, "", body).Body
	if fsm.RulesFor(body) > h.revision {
		return &fsmpb.Outcome{Refusal: refusals.New(refusals.Invalid)}
	}
	entry := m.entry(c)
	outcomes, err := m.State.Apply(m.State.LastIndex+1, 1, entry)
	if err != nil {
		m.T.Fatal(err)
	}
	Equal(m.T, "the revision", m.State.Meta.Rules, h.revision)
	h.Entries = append(h.Entries, entry)
	h.commands = append(h.commands, body)
	h.outcomes = append(h.outcomes, outcomes[0])
	h.digests = append(h.digests, m.State.Digest().String())
	h.offers += len(m.State.OfferWaitsMs())
	now := m.State.View()
	(&mixedStep{mixedRun: m, now: now, body: body, outcome: outcomes[0], after: rowsOut(now)}).followTokens()
	if h.backup == nil && now.LeaseTable().Len() > 0 {
		h.backup = now.Fork()
	}
	return outcomes[0]
}

// dropNewerSettings clears each setting of a pool and its products that would raise the revision by itself.
func (h *recordedHistory) dropNewerSettings(p *fsmpb.Pool) {
	drop := func(from proto.Message, alone func() (*fsmpb.Pool, proto.Message)) {
		from.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
			pool, part := alone()
			part.ProtoReflect().Set(field, value)
			if fsm.RulesFor(PoolBody(pool, true)) > h.revision {
				from.ProtoReflect().Clear(field)
			}
			return true
		})
	}
	for _, product := range p.Products {
		drop(product, func() (*fsmpb.Pool, proto.Message) {
			pool := &fsmpb.Pool{Products: []*fsmpb.PoolProduct{{}}}
			return pool, pool.Products[0]
		})
	}
	drop(p, func() (*fsmpb.Pool, proto.Message) {
		pool := new(fsmpb.Pool)
		return pool, pool
	})
}

// replay is the running state machine of the latest release.
type replay struct {
	in  *json.Encoder
	out *json.Decoder
}

func startReplay(t *testing.T) replay {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), *replayProgram)
	cmd.Stderr = os.Stderr
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v; run `make differential`", err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the test's context has killed it
	return replay{json.NewEncoder(in), json.NewDecoder(out)}
}

// compare returns the digest with which the release ends the history.
func (r replay) compare(t *rapid.T, h *recordedHistory) string {
	var results []struct {
		Outcome []byte
		Digest  string
	}
	if err := r.in.Encode(h.ReleasedHistory); err != nil {
		t.Fatal(err)
	}
	if err := r.out.Decode(&results); err != nil {
		t.Fatal(err)
	}
	Equal(t, "the number of results", len(results), len(h.Entries))
	for i, result := range results {
		want := new(fsmpb.Outcome)
		if err := proto.Unmarshal(result.Outcome, want); err != nil {
			t.Fatal(err)
		}
		if got := h.outcomes[i].Refusal; got != nil && want.Refusal != nil {
			want.Refusal.Hint = got.Hint // it is for people, and is not replicated
		}
		what := fmt.Sprintf("entry %d, %v", i, h.commands[i])
		SameMessage(t, "the outcome of "+what, h.outcomes[i], want)
		Equal(t, "the digest after "+what, h.digests[i], result.Digest)
	}
	return results[len(results)-1].Digest
}
