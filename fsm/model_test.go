package fsm_test

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// workload describes one kind of random history. Each uses only a few objects, so that its commands
// conflict often.
type workload struct {
	name string
	// begin sets up a state that most histories would not reach by chance.
	begin func(*modelRun)
	// vary, if set, draws what differs between histories from their start.
	vary func(*modelRun, *rapid.T)
	// draw generates a command without an actor or request id.
	draw   func(*modelRun, *rapid.T) op
	actors []string
	// rounds makes the histories longer than two rounds of about 30 entries.
	rounds int
	// Before each entry, the clock moves by one of the steps, or sometimes by one of the jumps.
	steps, jumps []time.Duration
	// backups is true if the history restores backups. The naive model only knows their effect on
	// request ids.
	backups bool
	// compare compares the workload's objects in the state with those in the naive model.
	compare func(*modelRun, *fsm.View)
	// milestones lists the events that the histories must reach; see TestModelReaches.
	milestones []string
}

var workloads = []*workload{&instanceWorkload, &accountWorkload, &seatWorkload}

// TestModel checks the state machine against the naive model and the invariants. Its random
// histories include repeated and mismatched requests, clock jumps, outages, stale leaders, dry runs
// and restarts. It covers rules A1–A6, C1–C5, D1, D2, D4, E1, I1–I6, K1–K7, P1–P7, Q1–Q5 and T1–T5.
func TestModel(t *testing.T) {
	t.Parallel()
	for _, w := range workloads {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			signatures := map[string]string{}
			rapid.Check(t, func(t *rapid.T) {
				m := newModelRun(t, w, rapid.SampledFrom([]uint64{30, 30, 12, 5, 2, 1}).Draw(t, "request limit"), signatures)
				for range max(w.rounds, 2) {
					m.play(t)
				}
				CheckRestored(t, m.s)
			})
		})
	}
}

// modelRun holds the state of one random history.
type modelRun struct {
	*workload
	tb        TB
	followers Followers
	// twin is a second replica, which never restarts.
	s, twin    *fsm.State
	n          *naive
	signatures map[string]string
	now        time.Time
	term       uint64
	sent       []op
	ids        int
	// ended holds every lease that has ever been reported as ended.
	ended map[uint64]bool
	// counts records how often each milestone was reached. A run with counts compares only
	// outcomes, not states.
	counts map[string]int
}

// newModelRun starts a history. Its limit on remembered requests is lower than a command could set,
// so that short histories reach it.
func newModelRun(t TB, w *workload, limit uint64, signatures map[string]string) *modelRun {
	m := &modelRun{
		workload: w, tb: t, s: fsm.New(), twin: fsm.New(), signatures: signatures, now: Epoch, term: 1,
		ended: map[uint64]bool{},
	}
	m.n = &naive{ttl: base.DefaultSettings.RequestTTL, limit: limit}
	m.apply(&fsmpb.Entry{
		Term: 1, WallMs: m.now.UnixMilli(), Commands: []*fsmpb.Command{MustCommand(t, "", InitialiseBody())},
	})
	m.n.tick(m.now.UnixMilli(), 0)
	m.n.write(naiveWrite{})
	for _, s := range []*fsm.State{m.s, m.twin} {
		meta := store.Edit(s.Meta)
		meta.Settings = base.DefaultSettings
		meta.Settings.RequestLimit = limit
		s.SetMetaAndRules(meta)
	}
	w.begin(m)
	return m
}

// first applies a workload's initial commands.
func (m *modelRun) first(ops ...op) {
	for i := range ops {
		ops[i].actor, ops[i].id = "ann", fmt.Sprintf("first%d", i)
	}
	m.entryOf(ops, 0)
}

func (m *modelRun) play(t *rapid.T) {
	if m.vary != nil && m.ids == 0 {
		m.ids++
		m.vary(m, t)
	}
	actions := map[string]func(*rapid.T){
		"batch":   m.batch,
		"stale":   m.staleEntry,
		"dry run": m.dryRun,
		"restore": func(*rapid.T) { m.s = CheckRestored(m.tb, m.s) },
	}
	for i := range 6 {
		actions[fmt.Sprint("command ", i)] = m.single
	}
	if m.backups {
		actions["backup"] = m.restoreBackup
	}
	t.Repeat(actions)
}

func (m *modelRun) single(t *rapid.T) {
	m.advance(t)
	m.entryOf([]op{m.op(t)}, m.pause(t))
}

// batch draws several commands and applies them in one entry.
func (m *modelRun) batch(t *rapid.T) {
	m.advance(t)
	var ops []op
	for range rapid.IntRange(2, 5).Draw(t, "commands") {
		ops = append(ops, m.op(t))
	}
	m.entryOf(ops, m.pause(t))
}

// advance moves the leader's clock, usually a little forward and sometimes back or far ahead.
func (m *modelRun) advance(t *rapid.T) {
	steps := m.steps
	if OneIn(t, 12, "jump") {
		steps = m.jumps
	}
	m.now = m.now.Add(rapid.SampledFrom(steps).Draw(t, "clock step"))
	if m.now.Before(Epoch) {
		m.now = Epoch
	}
}

// op draws a command. Sometimes it repeats an earlier request, or reuses its id for another
// command.
func (m *modelRun) op(t *rapid.T) op {
	if len(m.sent) > 0 && OneIn(t, 25, "again") {
		again := rapid.SampledFrom(m.sent[max(0, len(m.sent)-20):]).Draw(t, "repeated op")
		if !OneIn(t, 3, "another command") {
			return again
		}
		o := m.draw(m, t)
		o.actor, o.id = again.actor, again.id
		return o
	}
	o := m.draw(m, t)
	m.ids++
	o.actor = rapid.SampledFrom(m.actors).Draw(t, "actor")
	if o.actor != withoutID {
		o.id = fmt.Sprintf("q%d", m.ids)
	}
	return o
}

// withoutID is an actor whose requests have no id.
const withoutID = "careless"

// entryOf applies a batch to both states and to the naive model, and compares the results.
func (m *modelRun) entryOf(ops []op, pause int64) {
	e := &fsmpb.Entry{Term: m.term, WallMs: m.now.UnixMilli(), PauseMs: pause}
	for i := range ops {
		e.Commands = append(e.Commands, m.command(&ops[i]))
	}
	was := m.s.View()
	outcomes := m.apply(e)
	m.n.tick(e.WallMs, pause)
	m.n.index = m.s.LastIndex
	for i, o := range ops {
		m.same(o, outcomes[i], m.n.do(o))
		m.sent = append(m.sent, o)
	}
	if m.counts != nil {
		m.count(was, ops, outcomes)
		return
	}
	v := m.s.View()
	m.compareCommon(v)
	m.compare(m, v)
	m.checkInvariants(was, v, ops, outcomes)
	CheckState(m.tb, m.s)
	if m.s.LastIndex%8 == 0 {
		CheckRestored(m.tb, m.s)
	}
}

func (m *modelRun) pause(t *rapid.T) int64 {
	return rapid.SampledFrom([]int64{0, 0, 0, 0, 0, 0, 5_000, 1 << 40, -7}).Draw(t, "pause")
}

// apply applies an entry to the state and to its twin, and checks that they agree (D1).
func (m *modelRun) apply(e *fsmpb.Entry) []*fsmpb.Outcome {
	data, err := fsm.EncodeEntry(e)
	if err != nil {
		m.tb.Fatal(err)
	}
	index := m.s.LastIndex + 1
	outcomes, err := m.s.Apply(index, m.term, data)
	if err != nil {
		m.tb.Fatal(err)
	}
	if _, err = m.twin.Apply(index, m.term, data); err != nil {
		m.tb.Fatal(err)
	}
	if a, b := m.s.Digest(), m.twin.Digest(); a != b {
		m.tb.Fatalf("D1: two replicas come to digests %s and %s", a, b)
	}
	return outcomes
}

// staleEntry applies an entry that was stamped in an earlier term. It must have no effect (D2).
func (m *modelRun) staleEntry(t *rapid.T) {
	m.term++
	o := m.op(t)
	before := m.s.Checksum
	e := &fsmpb.Entry{Term: m.term - 1, WallMs: m.now.Add(1000 * time.Hour).UnixMilli(), Commands: []*fsmpb.Command{m.command(&o)}}
	if code := m.apply(e)[0].Refusal.GetCode(); code != string(refusals.Superseded) || m.s.Checksum != before {
		m.tb.Fatalf("D2: a stale leader's entry came to %s", code)
	}
}

// dryRun checks that a dry run changes nothing and predicts the real outcome (K7).
func (m *modelRun) dryRun(t *rapid.T) {
	m.advance(t)
	o := m.op(t)
	v, before := m.s.View(), m.s.Digest()
	rows := SnapshotBytes(m.tb, v)
	told, err := v.DryRun(m.command(&o), m.now.UnixMilli())
	if err != nil {
		m.tb.Fatal(err)
	}
	if m.s.Digest() != before || !bytes.Equal(SnapshotBytes(m.tb, v), rows) {
		m.tb.Fatalf("K7: a dry run of %v changed the state", o.body)
	}
	dry := m.n.clone()
	dry.dry = true
	dry.tick(m.now.UnixMilli(), 0)
	m.same(o, told, dry.do(o))
	m.entryOf([]op{o}, 0)
}

// restoreBackup restores a backup of the current state. Only the remembered request ids should be
// lost.
func (m *modelRun) restoreBackup(t *rapid.T) {
	m.advance(t)
	m.entryOf(nil, 0)
	m.ids++
	id := fmt.Sprintf("q%d", m.ids)
	for _, body := range RestoreCommands(m.tb, m.s) {
		if o := m.apply(&fsmpb.Entry{
			Term: m.term, WallMs: m.now.UnixMilli(), Commands: []*fsmpb.Command{MustCommand(m.tb, id, body)},
		})[0]; o.Refusal != nil {
			m.tb.Fatal(refusals.Detail(o.Refusal))
		}
		m.n.tick(m.now.UnixMilli(), 0)
	}
	m.n.writes = nil
	m.n.write(naiveWrite{caller: Actor + "/" + id, content: "a restoration", answers: true})
	// The restoration's request id is remembered like any other.
	m.sent = append(m.sent, op{actor: Actor, id: id, body: RemoveInstanceBody(1)})
	m.entryOf(nil, 0)
}

// command signs and encodes an op.
func (m *modelRun) command(o *op) *fsmpb.Command {
	switch {
	case o.doc != nil:
		// fmt would print the pointers in terms as addresses, which come back with other content.
		doc := *o.doc
		terms, err := json.Marshal(doc.Terms)
		doc.Terms = nil
		if err != nil {
			m.tb.Fatal(err)
		}
		o.body = ContractBody(m.sign(fmt.Sprint(doc, string(terms)), signer(o.bad, VendorKey), o.doc.Sign))
	case o.key != nil:
		o.body.GetActivateInstance().Key = m.sign(fmt.Sprint(*o.key), signer(o.bad, ClusterKey), o.key.Sign)
	case o.token != nil:
		token := m.sign(fmt.Sprint(*o.token), signer(o.bad, ClusterKey), o.token.Sign)
		o.body = &fsmpb.Body{Kind: &fsmpb.Body_ReturnBorrow{ReturnBorrow: &fsmpb.ReturnBorrow{Token: token}}}
	}
	c, err := fsm.NewCommand(o.actor, o.id, o.body)
	if err != nil {
		m.tb.Fatal(err)
	}
	c.Ip, c.Groups = o.ip, o.groups
	return c
}

func signer(stranger bool, key ed25519.PrivateKey) ed25519.PrivateKey {
	if stranger {
		return StrangerKey
	}
	return key
}

// sign signs a document and caches it for all checks, because signing takes most of the time.
func (m *modelRun) sign(content string, key ed25519.PrivateKey, sign func(crypto.Signer) (string, error)) string {
	name := string(key) + content
	if m.signatures[name] == "" {
		document, err := sign(key)
		if err != nil {
			m.tb.Fatal(err)
		}
		m.signatures[name] = document
	}
	return m.signatures[name]
}

func settingsBody(ttl, limit uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{
		Settings: &fsmpb.Settings{RequestTtlSeconds: ttl, RequestLimit: limit},
	}}}
}
