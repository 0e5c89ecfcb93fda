package api_test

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
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/system/pace"
)

// These keys have fixed seeds, so that signed documents are the same in every run.
var (
	vendorKey   = testKey(1)
	clusterKey  = testKey(2)
	strangerKey = testKey(3)
)

func testKey(n byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{n}, ed25519.SeedSize))
}

func public(key ed25519.PrivateKey) ed25519.PublicKey { return key.Public().(ed25519.PublicKey) }

const clusterID = "test-cluster"

var epoch = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)

// fakeNode is a single replica with the real state machine and no Raft.
type fakeNode struct {
	// standby is the handle for GrantStandby.
	standby string

	anchorsAnswer, reachesLeader bool
	endpoints                    []string
	// rowsRead counts the audit rows read.
	rowsRead atomic.Int64
	// patient counts the commands that could have waited.
	patient atomic.Int64
	// dir creates a directory for the audit files.
	dir       func() string
	mu        sync.Mutex
	state     *fsm.State
	index     uint64
	now       time.Time
	proposals int
	// published is the view of the last entry, once somebody has asked for it.
	published *fsm.View
	// behind, if set, is an older view that makes the node lag.
	behind *fsm.View
	// noted counts the commands that recorded token uses.
	noted int
	// noteFault makes Note fail.
	noteFault error
	// changed is closed when an entry is applied.
	changed chan struct{}
	calls   []string
	members apiv1.MemberList
	// files are the audit rows that the node has in addition to those in the state.
	files []*trail.Write
	// trailIndex knows nothing unless a test updates it.
	trailIndex auditindex.Index

	// These fields inject faults. fail makes every method fail, signFail only signing, and
	// trailFail only reads of the audit trail. refuse is returned as each command's refusal. hang
	// blocks until the context ends.
	fail, signFail, trailFail error
	refuse                    *fsmpb.Refusal
	hang, panics              bool
	// before is called just before each command is applied, so that a test can stage a race.
	before func(*fsmpb.Body)
	// backupFail makes Backup fail. restored is the most recently restored backup.
	backupFail error
	// A backup signals on backupHeld when it starts, and then waits for backupGoesOn.
	backupHeld, backupGoesOn chan struct{}
	restored                 string
}

func newNode(t testing.TB) *fakeNode {
	t.Helper()
	n := &fakeNode{
		dir: t.TempDir, state: fsm.New(), now: epoch, changed: make(chan struct{}), members: apiv1.MemberList{
			Leader: "lyon", Members: []apiv1.Member{
				{ID: "bordeaux", Address: "127.0.0.1:7101", Voter: true, Healthy: true},
				{ID: "lyon", Address: "127.0.0.1:7102", Voter: true, Leader: true, Healthy: true},
			},
		},
	}
	return n
}

func (n *fakeNode) initialise(t testing.TB, rules uint32) {
	t.Helper()
	n.mustApply(t, &fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: &fsmpb.Initialise{
		ClusterId: clusterID, VendorKeys: [][]byte{public(vendorKey)}, SigningKey: public(clusterKey), Rules: rules,
	}}})
}

// expire ends everything that is due at the node's time, as a leader would.
func (n *fakeNode) expire(t testing.TB) {
	t.Helper()
	n.mustApply(t, &fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}})
}

func (n *fakeNode) mustApply(t testing.TB, body *fsmpb.Body) {
	t.Helper()
	c, err := fsm.NewCommand("", "", body)
	if err != nil {
		t.Fatal(err)
	}
	o, err := n.apply(c)
	if err != nil || o.Refusal != nil {
		t.Fatalf("apply: %v, %v", err, o.GetRefusal())
	}
}

// propose applies commands in one log entry and ignores their outcomes.
func (n *fakeNode) propose(t testing.TB, bodies ...*fsmpb.Body) {
	t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	e := &fsmpb.Entry{Term: 1, WallMs: n.now.UnixMilli()}
	n.index++
	n.published = nil
	for i, body := range bodies {
		c, err := fsm.NewCommand("operator", fmt.Sprintf("%d-%d", n.index, i), body)
		if err != nil {
			t.Fatal(err)
		}
		e.Commands = append(e.Commands, c)
	}
	data, err := fsm.EncodeEntry(e)
	if err == nil {
		_, err = n.state.Apply(n.index, 1, data)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// adoptNewestRules finalises an upgrade, as a leader would.
func (n *fakeNode) adoptNewestRules(t testing.TB) {
	t.Helper()
	n.mustApply(t, fsm.BodyOf(&fsmpb.AdoptRules{Rules: rules.Newest}))
}

// setNow sets the clock, which the API also reads when it notes uses of tokens in the background.
func (n *fakeNode) setNow(now time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.now = now
}

func (n *fakeNode) apply(c *fsmpb.Command) (*fsmpb.Outcome, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	entry, err := fsm.EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: n.now.UnixMilli(), Commands: []*fsmpb.Command{c}})
	if err != nil {
		return nil, err
	}
	n.index++
	n.published = nil
	defer func() {
		close(n.changed)
		n.changed = make(chan struct{})
	}()
	outcomes, err := n.state.Apply(n.index, 1, entry)
	if err != nil {
		return nil, err
	}
	return outcomes[0], nil
}

func (n *fakeNode) view() *fsm.View {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.published == nil {
		n.published = n.state.View()
	}
	return n.published
}

// fault returns the injected error for a method, if there is one.
func (n *fakeNode) fault(ctx context.Context, call string) error {
	n.mu.Lock()
	n.calls = append(n.calls, call)
	fail := n.fail
	if n.state.ClusterID() != "" && n.state.Rules() < rules.OldestServed {
		fail = codedError{code: "not_ready", text: "the cluster has yet to adopt the newest rules"}
	}
	n.mu.Unlock()
	if n.panics {
		panic("a bug in " + call + " (secret)")
	}
	if n.hang {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(30 * time.Second):
			return errors.New("nothing ended the wait")
		}
	}
	return fail
}

// ProposeFor checks the principal's rights as a leader would.
func (n *fakeNode) ProposeFor(ctx context.Context, p roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	if err := n.fault(ctx, "propose"); err != nil {
		return nil, err
	}
	if n.before != nil {
		body, err := fsm.DecodeBody(c.Body)
		if err != nil {
			return nil, err
		}
		n.before(body)
	}
	n.mu.Lock()
	n.proposals++
	n.mu.Unlock()
	if n.refuse != nil {
		return &fsmpb.Outcome{Index: n.index, Refusal: n.refuse}, nil
	}
	return n.apply(c)
}

func (n *fakeNode) ProposePatiently(ctx context.Context, p roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	n.patient.Add(1)
	return n.ProposeFor(ctx, p, c)
}

func (n *fakeNode) ProposeBody(ctx context.Context, body *fsmpb.Body) error {
	if n.noteFault != nil {
		return n.noteFault
	}
	n.mu.Lock()
	n.noted += len(body.GetNoteTokenUses().GetTokens())
	n.mu.Unlock()
	c, err := fsm.NewCommand("", "", body)
	if err == nil {
		_, err = n.apply(c)
	}
	return err
}

func (n *fakeNode) usesNoted() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.noted
}

func (n *fakeNode) View() *fsm.View {
	if n.behind != nil {
		return n.behind
	}
	return n.view()
}

func (n *fakeNode) TokenSecret(actor, requestID string) ([]byte, error) {
	sum := sha256.Sum256([]byte("token " + actor + " " + requestID))
	return sum[:], n.signFail
}

func (n *fakeNode) DryRun(ctx context.Context, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	if err := n.fault(ctx, "dry run"); err != nil {
		return nil, err
	}
	return n.view().DryRun(c, n.Wall().UnixMilli())
}

func (n *fakeNode) Read(ctx context.Context, r api.ReadConsistency) (*fsm.View, time.Duration, error) {
	if err := n.fault(ctx, "read"); err != nil {
		return nil, 0, err
	}
	v, err := n.await(ctx, r.MinIndex)
	if err != nil {
		return nil, 0, err
	}
	if r.Stale {
		return v, 1500 * time.Millisecond, nil
	}
	return v, 0, nil
}

// reads returns how often the state has been read.
func (n *fakeNode) reads() (count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, call := range n.calls {
		if call == "read" {
			count++
		}
	}
	return count
}

// waitReads waits until the state has been read want times.
func (n *fakeNode) waitReads(t testing.TB, want int) {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Second); n.reads() < want; {
		if time.Now().After(deadline) {
			t.Fatalf("%d reads instead of %d", n.reads(), want)
		}
		runtime.Gosched()
	}
}

// await waits only briefly for an index, because in these tests an entry is applied at once or
// never.
func (n *fakeNode) await(ctx context.Context, index uint64) (*fsm.View, error) {
	patience := time.After(20 * time.Millisecond)
	for {
		n.mu.Lock()
		changed := n.changed
		n.mu.Unlock()
		if v := n.view(); v.Index() >= index {
			return v, nil
		}
		select {
		case <-changed:
		case <-patience:
			return nil, codedError{code: "index_timeout", text: "index not reached"}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (n *fakeNode) Trail(ctx context.Context, v *fsm.View, after uint64, limit int) ([]*trail.Write, error) {
	if err := errors.Join(n.fault(ctx, "trail"), n.trailFail); err != nil {
		return nil, err
	}
	var rows []*trail.Write
	for _, w := range n.files {
		if w.Seq > after && w.Seq < v.OldestWrite() && len(rows) < limit {
			rows = append(rows, w)
		}
	}
	rows = append(rows, v.WritesAfter(max(after, v.OldestWrite()-1), limit-len(rows))...)
	n.rowsRead.Add(int64(len(rows)))
	return rows, nil
}

func (n *fakeNode) SignLicenseKey(ctx context.Context, k *signed.LicenseKey) (string, error) {
	if err := errors.Join(n.fault(ctx, "sign"), n.signFail); err != nil {
		return "", err
	}
	return k.Sign(clusterKey)
}

func (n *fakeNode) SignBorrow(ctx context.Context, b *signed.Borrow) (string, error) {
	if err := errors.Join(n.fault(ctx, "sign"), n.signFail); err != nil {
		return "", err
	}
	return b.Sign(clusterKey)
}

func (n *fakeNode) Sign(_ *fsm.View, sign func(crypto.Signer) (string, error)) (string, error) {
	return sign(clusterKey)
}

func (n *fakeNode) Handle(actor, requestID string, item int) (string, error) {
	if n.panics {
		panic("a bug in handle (secret)")
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d", actor, requestID, item))
	return base64.RawURLEncoding.EncodeToString(sum[:24]), nil
}

func (n *fakeNode) Wall() time.Time {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.now
}

func (n *fakeNode) Status(context.Context) apiv1.NodeStatus {
	if n.panics {
		panic("a bug in status (secret)")
	}
	v := n.view()
	return apiv1.NodeStatus{
		ID: "lyon", Version: "test", Role: apiv1.RoleLeader, Ready: true, Started: epoch, Address: "127.0.0.1:7102",
		HTTP:  "http://127.0.0.1:7002",
		State: apiv1.StateSummary{Index: v.Index(), Term: v.Term(), Digest: v.Digest().String(), Clock: v.Clock().Wall()},
	}
}

func (n *fakeNode) ReachesLeader() bool { return n.reachesLeader }

func (n *fakeNode) CanServe() error { return n.Ready() }

func (n *fakeNode) Ready() error {
	if n.panics {
		panic("a bug in ready (secret)")
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.fail
}

func (n *fakeNode) Members(ctx context.Context) (apiv1.MemberList, error) {
	return n.members, n.fault(ctx, "members")
}

func (n *fakeNode) Endpoints() ([]string, string) { return n.endpoints, fmt.Sprint(len(n.endpoints)) }

func (n *fakeNode) RemoveMember(ctx context.Context, id string, who roles.Principal) error {
	return n.fault(ctx, "remove "+id+" for "+who.Actor())
}

func (n *fakeNode) RemoveMemberByForce(ctx context.Context, id string, who roles.Principal) error {
	return n.fault(ctx, "remove "+id+" by force for "+who.Actor())
}

func (n *fakeNode) ReplaceMember(ctx context.Context, id string, who roles.Principal) error {
	return n.fault(ctx, "replace "+id+" for "+who.Actor())
}

func (n *fakeNode) TransferLeadership(ctx context.Context, to string, who roles.Principal) error {
	return n.fault(ctx, "transfer to "+to+" for "+who.Actor())
}

func (n *fakeNode) GossipKeys(ctx context.Context) (apiv1.GossipKeyList, error) {
	return apiv1.GossipKeyList{
		Members: []apiv1.MemberGossipKey{{ID: "lyon", Answers: true, Key: "5f70bf18a086", Generation: 3}},
	}, n.fault(ctx, "gossip keys")
}

func (n *fakeNode) RotateGossipKey(ctx context.Context, who roles.Principal) (apiv1.GossipKeyRotation, error) {
	return apiv1.GossipKeyRotation{Key: "5f70bf18a086", Generation: 3, Reached: []string{"lyon"}}, n.fault(ctx, "rotate for "+who.Actor())
}

func (n *fakeNode) SigningKeys(ctx context.Context) (apiv1.SigningKeyList, error) {
	return apiv1.SigningKeyList{
		Keys:    []apiv1.SigningKey{{ID: "6a3803d5f059902a", State: apiv1.SigningKeyStateCurrent}},
		Members: []apiv1.SigningKeyHolder{{ID: "lyon", Answers: true, Current: true}},
	}, n.fault(ctx, "signing keys")
}

func (n *fakeNode) RotateSigningKey(ctx context.Context, p roles.Principal, _ string) (apiv1.SigningKeyRotation, error) {
	return apiv1.SigningKeyRotation{Key: "6a3803d5f059902a", Reached: []string{"lyon"}}, n.fault(ctx, "rotate signing key for "+p.Actor())
}

func (n *fakeNode) SignJoinToken(ctx context.Context, id string, lasts time.Duration) (string, time.Time, error) {
	if n.signFail != nil {
		return "", time.Time{}, n.signFail
	}
	return "join-" + id, n.Wall().Add(lasts), n.fault(ctx, fmt.Sprintf("join token of %s for %s", id, lasts))
}

func (n *fakeNode) Leave(ctx context.Context, who roles.Principal) error {
	return n.fault(ctx, "leave for "+who.Actor())
}

func (n *fakeNode) BackupHistory(context.Context, *fsm.View, bool) (backup.History, error) {
	return nil, nil
}

func (n *fakeNode) Backup(w io.Writer, v *fsm.View, withKey bool) error {
	if n.backupHeld != nil {
		n.backupHeld <- struct{}{}
		<-n.backupGoesOn
	}
	if n.backupFail != nil {
		fmt.Fprint(w, "half")
		return n.backupFail
	}
	if withKey {
		fmt.Fprint(w, "private ")
	}
	_, err := fmt.Fprintf(w, "backup of %s", v.Digest())
	return err
}

func (n *fakeNode) Restore(ctx context.Context, backup io.Reader, r api.RestoreRequest) (apiv1.Restored, error) {
	if err := n.fault(ctx, "restore"); err != nil {
		return apiv1.Restored{}, err
	}
	text, err := io.ReadAll(backup)
	if err != nil {
		return apiv1.Restored{}, err
	}
	n.restored = fmt.Sprintf("%s into %s from %s by %s as %s",
		text, r.TargetCluster, r.SourceCluster, r.Actor, r.RequestID)
	return apiv1.Restored{Cluster: r.SourceCluster, Node: "lyon", Created: epoch, Digest: "d", NowDigest: "e"}, nil
}

func (n *fakeNode) HomeNodeName() string { return leases.HomeNodeName("", n.ID(), 0) }

func (n *fakeNode) IsHomeNodeReachable(context.Context, string) bool { return n.anchorsAnswer }

func (n *fakeNode) Resumptions() api.Resumptions { return n }

func (n *fakeNode) MayResume(uint64) bool { return true }

func (n *fakeNode) NextResumption(earlier *fsmpb.Renew, _ string) uint64 {
	return earlier.Resumption + 1
}

func (n *fakeNode) IsResumedAfter(uint64, []byte, uint64) bool { return false }

func (n *fakeNode) Extend(renewal *fsmpb.Renew) *fsmpb.Outcome {
	v := n.View()
	o, _ := v.Extend(renewal, leases.ExtensionInput{
		Node: n.HomeNodeName(), LeaseMs: n.Wall().UnixMilli() - v.Clock().PauseMs,
		WallMs: n.Wall().UnixMilli(),
	})
	if x := o.GetLease(); x != nil {
		x.EndsMs = n.Wall().UnixMilli() + int64(x.Lease.Ttl)*1000
		x.Anchor.UntilMs = n.Wall().UnixMilli() + int64(x.Anchor.RideFor)*1000
	}
	return o
}

func (n *fakeNode) ID() string { return "lyon" }

// codedError implements api.NodeError.
type codedError struct {
	code, text string
	after      time.Duration
}

func (e codedError) Error() string             { return e.text }
func (e codedError) Code() string              { return e.code }
func (e codedError) Next() string              { return "Do something." }
func (e codedError) RetryAfter() time.Duration { return e.after }

func (n *fakeNode) History(ctx context.Context, v *fsm.View) (string, error) {
	w, _, err := audit.Open(auditdir.Options{Dir: n.dir(), Node: n.ID(), MaxFileBytes: 1 << 20, MaxTotalBytes: 1 << 30})
	if err != nil {
		return "", err
	}
	_, err = w.Append(v)
	return w.Dir, errors.Join(err, w.Close(), n.fault(ctx, "trail"))
}

func (n *fakeNode) TrailIndex() *auditindex.Index { return &n.trailIndex }

func (n *fakeNode) HourlyStats() *report.HourlyStats { return report.NewHourlyStats(n.dir()) }

func (n *fakeNode) Pacer() *pace.Pacer { return nil }
