package rules_test

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	script "github.com/licet/licet/e2e/rules"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

const machineCluster = "test-cluster"

var machineKey = ed25519.NewKeyFromSeed([]byte("a cluster's key, in rule scripts"))

// machine is one state machine behind the real API, without Raft, disk or network. Nothing happens in it unless the
// script says so.
type machine struct {
	// Node is nil: it has the methods about members and keys, for which scripts have no words.
	api.Node
	t       testing.TB
	handler http.Handler
	clock   *driven

	mu    sync.Mutex
	state *fsm.State
	log   []logged
	term  uint64
	// stamped is the term that the next entry says it is of, if that is not the present one.
	stamped uint64
}

// logged is an entry, and what came of it.
type logged struct {
	term     uint64
	data     []byte
	outcomes []*fsmpb.Outcome
	digest   string
}

func newMachine(t testing.TB, _ string) target {
	m := &machine{t: t, clock: newDriven(), state: fsm.New(), term: 1}
	var tokens []api.Token
	for _, actor := range actors {
		tokens = append(tokens, api.NewRootToken(actor, tokenOf(actor)))
	}
	var err error
	m.handler, err = api.New(api.Options{Node: m, TrustedProxies: proxies, Tokens: tokens, RequestTimeout: patience})
	check(t, err)
	_, err = m.proposeOwn(initialisation())
	check(t, err)
	return m
}

func initialisation() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: &fsmpb.Initialise{
		ClusterId: machineCluster, VendorKeys: [][]byte{vendorKey.Public().(ed25519.PublicKey)},
		SigningKey: machineKey.Public().(ed25519.PublicKey), Rules: rules.Newest,
	}}}
}

// apply appends an entry to the log, of which the last part had no leader.
func (m *machine) apply(pause time.Duration, commands ...*fsmpb.Command) ([]*fsmpb.Outcome, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := &fsmpb.Entry{Term: m.term, WallMs: m.now().UnixMilli(), PauseMs: pause.Milliseconds(), Commands: commands}
	if m.stamped != 0 {
		e.Term, m.stamped = m.stamped, 0
	}
	data, err := fsm.EncodeEntry(e)
	if err != nil {
		return nil, err
	}
	was := m.state.View()
	outcomes, err := m.state.Apply(uint64(len(m.log)+1), m.term, data)
	if err != nil {
		return nil, err
	}
	if fault := fsmtest.SeatsFault(was, m.state.View(), outcomes); fault != "" {
		m.t.Errorf("entry %d: %s", len(m.log)+1, fault)
	}
	if wrong, err := m.state.View().Miscounted(nil); len(wrong) > 0 || err != nil {
		return nil, errors.Join(fmt.Errorf("D6: these counts are not those of the rows: %v", wrong), err)
	}
	m.log = append(m.log, logged{m.term, data, outcomes, m.state.Digest().String()})
	return outcomes, nil
}

// propose has one command decided.
func (m *machine) propose(c *fsmpb.Command) (*fsmpb.Outcome, error) {
	before := m.View()
	outcomes, err := m.apply(0, c)
	if err != nil {
		return nil, err
	}
	m.checkRefusal(c, outcomes[0].Refusal, before)
	return outcomes[0], nil
}

// proposeOwn has a command decided that only a leader proposes.
func (m *machine) proposeOwn(body *fsmpb.Body) (*fsmpb.Outcome, error) {
	c, err := fsm.NewCommand("", "", body)
	if err != nil {
		return nil, err
	}
	return m.propose(c)
}

// replyOf is what scripts see of a leader's own command.
func replyOf(o *fsmpb.Outcome, err error) (reply, error) {
	if err != nil || o.Refusal == nil {
		return reply{value: endOf(o.GetExpired())}, err
	}
	e := &client.Error{Code: apiv1.Code(o.Refusal.Code), Detail: refusals.Detail(o.Refusal), Facts: map[string]apiv1.Fact{}}
	for _, f := range o.Refusal.Facts {
		e.Facts[f.Name] = apiv1.Number(f.GetNumber())
		if f.GetText() != "" {
			e.Facts[f.Name] = apiv1.Text(f.GetText())
		}
	}
	return reply{refusal: e}, nil
}

// RoundTrip hands a client's request to the API.
func (m *machine) RoundTrip(r *http.Request) (*http.Response, error) {
	served := httptest.NewRequestWithContext(r.Context(), r.Method, r.URL.String(), r.Body)
	served.Header, served.ContentLength = r.Header, r.ContentLength
	w := httptest.NewRecorder()
	m.handler.ServeHTTP(w, served)
	answer := w.Result()
	if answer.StatusCode >= http.StatusInternalServerError {
		// The script is to see this answer, so the client must find it not worth trying again.
		answer.Header.Set("Retry-After", "86400")
	}
	return answer, nil
}

// What follows implements target.

func (m *machine) client(ts *testscript.TestScript, token string) *client.Client {
	c, err := client.New(client.Options{
		Endpoints: []string{"http://machine.invalid"}, Token: token, Timeout: patience, Attempt: patience,
		HTTPClient: &http.Client{Transport: viaProxy{m}},
	})
	ts.Check(err)
	return c
}

func (m *machine) now() time.Time { return m.clock.now() }

func (m *machine) signingKey() ed25519.PrivateKey { return machineKey }

func (m *machine) view(*testscript.TestScript) *fsm.View { return m.View() }

func (m *machine) setClock(_ *testscript.TestScript, to time.Time) { m.clock.set(to) }

func (m *machine) advance(ts *testscript.TestScript, to time.Time, outage time.Duration) {
	m.clock.set(to)
	_, err := m.apply(outage)
	ts.Check(err)
}

func (m *machine) elect(_ *testscript.TestScript, term uint64, _ bool) { m.term = term }

func (m *machine) restart(ts *testscript.TestScript) {
	var err error
	m.state, err = fsm.Restore(bytes.NewReader(m.snapshot(m.View())))
	ts.Check(err)
}

func (m *machine) restore(ts *testscript.TestScript, taken []byte) {
	_, err := m.client(ts, tokenOf("operator")).Restore(m.t.Context(), client.RestoreOf{
		Into: machineCluster, Backup: bytes.NewReader(taken), Bytes: int64(len(taken)),
	})
	ts.Check(err)
}

func (m *machine) expire(_ *testscript.TestScript, dry bool) (reply, error) {
	c, err := fsm.NewCommand("", "", &fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}})
	switch {
	case err != nil:
		return reply{}, err
	case dry:
		return replyOf(m.DryRun(m.t.Context(), c))
	}
	return replyOf(m.propose(c))
}

func (m *machine) postNotices(ts *testscript.TestScript) {
	for {
		view := m.View()
		found := new(fsm.NoticeScan).Next(view, m.now().UnixMilli())
		if found == nil && !view.HasUnpostedNotices() {
			return
		}
		if found == nil {
			found = new(fsmpb.PostNotices)
		}
		_, err := m.proposeOwn(&fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: found}})
		ts.Check(err)
	}
}

// What follows implements api.Node.

func (m *machine) IsHomeNodeReachable(context.Context, string) bool { return false }

func (m *machine) Endpoints() (urls []string, digest string) { return nil, "" }

func (m *machine) SpentStandby() []uint64 { return nil }

func (m *machine) Resumptions() api.Resumptions { return noResumptions{} }

type noResumptions struct{ api.Resumptions }

func (noResumptions) IsResumedAfter(uint64, []byte, uint64) bool { return false }

func (m *machine) ProposeFor(_ context.Context, _ roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	return m.propose(c)
}

func (m *machine) ProposePatiently(_ context.Context, _ roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	return m.propose(c)
}

func (m *machine) ProposeBody(_ context.Context, body *fsmpb.Body) error {
	if body.GetNoteTokenUses() != nil {
		// The API sends these in the background, so that their place in the log would differ from run to run.
		return errors.New("uses of tokens are not noted")
	}
	_, err := m.proposeOwn(body)
	return err
}

func (m *machine) DryRun(_ context.Context, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	v := m.View()
	before := m.snapshot(v)
	o, err := v.DryRun(c, m.now().UnixMilli())
	if !bytes.Equal(m.snapshot(v), before) || !bytes.Equal(m.snapshot(m.View()), before) {
		m.t.Errorf("K7: a dry run of %s changed the state", trail.CommandName(c))
	}
	m.checkRefusal(c, o.GetRefusal(), v)
	return o, err
}

func (m *machine) View() *fsm.View {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.View()
}

func (m *machine) Read(context.Context, api.ReadConsistency) (*fsm.View, time.Duration, error) {
	return m.View(), 0, nil
}

func (m *machine) Trail(_ context.Context, v *fsm.View, after uint64, limit int) ([]*trail.Write, error) {
	return v.WritesAfter(after, limit), nil
}

func (m *machine) HourlyStats() *report.HourlyStats { return nil }

func (m *machine) TrailIndex() *auditindex.Index { return new(auditindex.Index) }

func (m *machine) Pacer() *pace.Pacer { return nil }

func (m *machine) SignLicenseKey(_ context.Context, k *signed.LicenseKey) (string, error) {
	return k.Sign(machineKey)
}

func (m *machine) SignBorrow(_ context.Context, b *signed.Borrow) (string, error) {
	return b.Sign(machineKey)
}

func (m *machine) Sign(_ *fsm.View, sign func(crypto.Signer) (string, error)) (string, error) {
	return sign(machineKey)
}

func (m *machine) Handle(actor, requestID string, item int) (string, error) {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d", actor, requestID, item))
	return base64.RawURLEncoding.EncodeToString(sum[:24]), nil
}

func (m *machine) TokenSecret(actor, requestID string) ([]byte, error) {
	sum := sha256.Sum256([]byte(actor + " " + requestID))
	return sum[:], nil
}

func (m *machine) Wall() time.Time { return m.now() }

func (m *machine) ID() string { return "machine" }

func (m *machine) ReachesLeader() bool { return false }

func (m *machine) CanServe() error { return nil }

func (m *machine) Ready() error { return nil }

func (m *machine) Status(context.Context) apiv1.NodeStatus {
	v := m.View()
	return apiv1.NodeStatus{ID: m.ID(), Role: apiv1.RoleLeader, Ready: true, Started: script.Epoch, State: apiv1.StateSummary{
		Index: v.Index(), Clock: v.Clock().Wall(), LeaseClockMs: v.Clock().LeaseMs(), Requests: uint64(v.RequestCount()),
	}}
}

func (m *machine) Backup(w io.Writer, v *fsm.View, withKey bool) error {
	return backup.Write(w, v, signed.BackupHeader{
		Node: m.ID(), Version: "test", Created: m.now().Truncate(time.Second),
	}, machineKey, withKey)
}

func (m *machine) Restore(_ context.Context, source io.Reader, r api.RestoreRequest) (apiv1.Restored, error) {
	b, err := backup.Read(source)
	if err != nil {
		return apiv1.Restored{}, err
	}
	must := func(body *fsmpb.Body) error {
		c, err := fsm.NewCommand(r.Actor, r.RequestID, body)
		if err != nil {
			return err
		}
		o, err := m.propose(c)
		if o.GetRefusal() != nil {
			return fmt.Errorf("restoration: %s", refusals.Detail(o.Refusal))
		}
		return err
	}
	complete, err := b.State.SplitForRestore(func(part *fsmpb.StageRestoration) error {
		return must(&fsmpb.Body{Kind: &fsmpb.Body_StageRestoration{StageRestoration: part}})
	})
	if err != nil {
		return apiv1.Restored{}, err
	}
	complete.BackupSha256 = b.SHA256
	return apiv1.Restored{Cluster: b.Cluster}, must(&fsmpb.Body{Kind: &fsmpb.Body_CompleteRestoration{CompleteRestoration: complete}})
}
