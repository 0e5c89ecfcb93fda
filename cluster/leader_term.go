package cluster

import (
	"context"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/duty"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/pace"
)

// duties starts the leader's work each time this node is elected, and stops it when the node loses
// leadership.
func (n *Node) duties() { duty.WhileLeading(n.core.Ctx, n.core.Raft.LeaderCh(), n.lead) }

// lead opens the term, then does the leader's work until ctx ends.
func (n *Node) lead(ctx context.Context) {
	term := n.core.Raft.CurrentTerm()
	defer n.core.LeadsTerm.Store(0)
	defer n.seen.Store(nil)
	n.members.ForgetReplacements()
	for !n.openTerm(ctx, term) {
		if !pace.Sleep(ctx, duty.Retry) || n.core.Raft.State() != raft.Leader || n.core.Raft.CurrentTerm() != term {
			return
		}
	}
	n.core.Log.Info("leading", "term", term)
	select {
	case <-n.members.ProbeRounds(): // drop answers from an earlier term
	default:
	}
	n.members.Pilot.Start(ctx)
	defer n.members.Pilot.Stop()
	var running sync.WaitGroup
	running.Go(func() { n.guardMembers(ctx, term) })
	running.Go(func() { n.deliverNotices(ctx, term) })
	running.Go(func() {
		duty.ConfirmWhenDue(ctx, n.asLeader(term), duty.Anchors{LeaseMs: n.timekeeper.LeaseNowMs, Ask: n.rideout.AskAnchor})
	})
	duty.ExpireWhenDue(ctx, n.asLeader(term))
	running.Wait()
}

// openTerm writes the first entry of a term, which records how long there was no leader (rule D2).
// Once it is applied here, so is every write that earlier leaders acknowledged, and the node can
// serve. The caller retries until openTerm succeeds or the term ends.
func (n *Node) openTerm(ctx context.Context, term uint64) bool {
	// The last entry's stamp is only known once it is applied, and a node that has just started has
	// applied nothing.
	if err := n.core.Raft.Barrier(n.core.Options.RequestTimeout).Error(); err != nil {
		n.core.Log.Warn("the term could not be opened yet", "term", term, "reason", err)
		return false
	}
	answers := n.core.ProbeMembers(ctx, term)
	if !n.members.CheckClock(answers) {
		return false
	}
	n.core.Clock.Begin(n.timekeeper.LastLedMs(answers))
	// gofail: var beforeTermOpens struct{}
	_, err := n.writer.Commit(term, nil, nil)
	if err == nil {
		err = n.initialise(term)
	}
	if err != nil {
		n.core.Log.Warn("the term could not be opened yet", "term", term, "reason", err)
		return false
	}
	if v := n.core.View(); v.Rules() < fsm.RulesOfCounts && n.upgrade.AwaitsRules(v) {
		// The log of an older version can have brought wrong counts. Mend them before the first request.
		n.core.Replica.Counts.CheckIfDue(ctx, v)
		n.mendCounts(term, answers)
	}
	// From here on the node serves writes and linearizable reads. None can precede the term's first
	// entry.
	// gofail: var afterTermOpens struct{}
	n.core.LeadsTerm.Store(term)
	n.core.Leader.Wake()
	return true
}

// initialise gives a new cluster its id, signing key and vendor keys (rule C2).
func (n *Node) initialise(term uint64) *failure.Error {
	if n.core.View().ClusterID() != "" {
		return nil
	}
	cluster, _ := n.core.Identity.Cluster()
	signing := n.core.Identity.SigningKeys().Private
	if cluster == "" || len(signing) == 0 {
		return failure.Errorf(failure.NotReady, "This node leads a cluster whose identity it does not have.")
	}
	body := &fsmpb.Initialise{ClusterId: cluster, SigningKey: signingkey.PublicOf(signing[0])}
	if n.upgrade.Gate() == nil {
		// All voters are up to date and there is no older version to roll back to, so start with
		// the newest rules.
		body.Rules = fsm.Rules
	}
	for _, key := range n.core.Options.VendorKeys {
		body.VendorKeys = append(body.VendorKeys, key)
	}
	outcome, err := n.writer.ProposeOwn(term, &fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: body}})
	if err != nil {
		return err
	}
	if r := outcome.Refusal; r != nil && fsm.Code(r.Code) != fsm.AlreadyInitialised {
		return failure.Errorf(failure.NotReady, "The cluster could not be initialised: %s", fsm.Detail(r))
	}
	n.core.Log.Info("cluster initialised", "cluster", cluster, "vendor_keys", len(body.VendorKeys), "signing_key", signed.KeyID(body.SigningKey))
	return nil
}

// guardMembers runs on the leader, and processes the probe replies that autopilot collects every
// second. It compares clocks, and gives up leadership if its own is wrong (rule D3). It also adopts
// new rules, mends wrong counts, and keeps the members' gossip and signing keys in sync.
func (n *Node) guardMembers(ctx context.Context, term uint64) {
	for {
		select {
		case answers := <-n.members.ProbeRounds():
			n.writer.AdoptRules(term, n.timekeeper.RulesKnownFor(answers))
			n.mendCounts(term, answers)
			n.noteSeen(answers)
			n.members.CheckClock(answers)
			n.keys.SpreadKeys(ctx, answers)
		case <-ctx.Done():
			return
		}
	}
}

// asLeader returns the interface to this node that the duties use during a term.
func (n *Node) asLeader(term uint64) duty.Leader {
	return duty.Leader{Log: n.core.Log, View: n.core.View, NowMs: n.timekeeper.NowMs, Propose: func(body *fsmpb.Body) error {
		if _, fault := n.writer.ProposeOwn(term, body); fault != nil {
			return fault
		}
		return nil
	}}
}
