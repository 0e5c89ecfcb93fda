package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
)

// atThreeFarSites plays a story in which a follower knows of each commit 100 ms before its leader.
func atThreeFarSites(t *testing.T, story func(*testing.T, *world, *client)) {
	t.Helper()
	inWorldWith(t, loads["far"], flawless, func(t *testing.T, w *world, c *client) {
		if w.nodes != 3 {
			t.Fatalf("the world has %d nodes", w.nodes)
		}
		w.wait(5 * time.Second)
		story(t, w, c)
	})
}

// atFollower returns the outcome of a write that a follower has confirmed, and the leader has yet to apply.
func (w *world) atFollower(t *testing.T, who roles.Principal, body *fsmpb.Body) *fsmpb.Outcome {
	t.Helper()
	o, _, err := patiently(t, w.followers()[0], who, time.Second, body)
	if err != nil || w.leader().node().View().Index() >= o.Index {
		t.Fatalf("the follower didn't confirm the write before its leader: %v", err)
	}
	return o
}

// E3
func TestOneRoundTripAtEverySite(t *testing.T) {
	atThreeFarSites(t, func(t *testing.T, w *world, _ *client) {
		least := w.load.roundTrip
		for _, s := range w.members() {
			_, write, writeErr := patiently(t, s, itself, time.Second, poolBody("p1", 1, false))
			w.wait(time.Second)
			began := time.Now()
			_, _, readErr := s.node().Read(t.Context(), cluster.Consistency{})
			read := time.Since(began)
			err := errors.Join(writeErr, readErr)
			if err != nil || min(write, read) < least || max(write, read) > least*5/4 {
				t.Errorf("at %s, a write took %s and a read %s, want %s: %v", s.id, write, read, least, err)
			}
		}
	})
}

// E3
func TestLeaderMissesNoConfirmedWrite(t *testing.T) {
	atThreeFarSites(t, func(t *testing.T, w *world, c *client) {
		leader := w.leader()
		index := w.atFollower(t, itself, poolBody("p1", 1, false)).Index
		if v, _, err := leader.node().Read(t.Context(), cluster.Consistency{}); err != nil || v.Index() < index {
			t.Errorf("a read misses entry %d: %v", index, err)
		}

		var backup bytes.Buffer
		err := leader.node().Backup(&backup, leader.node().View(), false)
		index = w.atFollower(t, itself, poolBody("p1", 2, false)).Index
		request := cluster.RestoreRequest{TargetCluster: leader.node().View().ClusterID(), DryRun: true}
		preview, restoreErr := leader.node().Restore(t.Context(), &backup, request)
		if err := errors.Join(err, restoreErr); err != nil || preview.View.Index() < index {
			t.Errorf("the preview of a restore misses entry %d: %v", index, err)
		}

		newToken := func(name string, role roles.Role, scope roles.Scope) (roles.Principal, *fsmpb.Body) {
			create := &fsmpb.CreateToken{
				Name: name, Role: string(role), Scope: scope.Proto(), Hash: bytes.Repeat([]byte(name[:1]), 32),
			}
			id := w.atFollower(t, itself, fsm.BodyOf(create)).GetToken().GetId()
			return roles.Principal{Kind: roles.ByToken, ID: fmt.Sprint(id), Role: role},
				fsm.BodyOf(&fsmpb.RevokeToken{Token: id})
		}
		desk, revoke := newToken("desk", roles.Client, roles.Scope{Pools: []string{"p0"}})
		if _, _, err := patiently(t, leader, desk, time.Second, checkoutBody(c)); err != nil {
			t.Errorf("a new token can't check out: %v", err)
		}
		lease := w.atFollower(t, desk, checkoutBody(c)).GetLease().GetLease().GetId()
		checkIn := fsm.BodyOf(&fsmpb.CheckIn{Lease: lease, Holder: c.holder()})
		if _, _, err := patiently(t, leader, desk, time.Second, checkIn); err != nil {
			t.Errorf("a new lease can't be checked in: %v", err)
		}

		wantForbidden := func(what string, err error) {
			fault, _ := errors.AsType[*cluster.Error](err)
			if fault == nil || fault.Code() != string(cluster.Forbidden) {
				t.Errorf("%s with a revoked token has the error %v", what, err)
			}
		}
		w.atFollower(t, itself, revoke)
		_, _, err = patiently(t, leader, desk, time.Second, checkoutBody(c))
		wantForbidden("a checkout", err)
		newToken("spare", roles.Operator, roles.Scope{}) // the last operator's token can't be revoked
		operator, revoke := newToken("operator", roles.Operator, roles.Scope{})
		w.atFollower(t, itself, revoke)
		wantForbidden("a transfer of leadership", leader.node().TransferLeadership(t.Context(), "", operator))
	})
}

// E3, S2: a home node trusts the lease clock in an outcome unless that is marked as repeated.
func TestRetryDoesNotGetTheFirstAttemptsOutcome(t *testing.T) {
	atThreeFarSites(t, func(t *testing.T, w *world, c *client) {
		follower := w.followers()[0].node()
		command, err := fsm.NewCommand("operator", "twice", checkoutBody(c))
		if err != nil {
			t.Fatal(err)
		}
		impatient, cancel := context.WithTimeout(t.Context(), w.load.roundTrip*3/4)
		defer cancel()
		_, firstErr := follower.Propose(impatient, command)
		if o, err := follower.Propose(t.Context(), command); firstErr == nil || !o.GetRepeated() {
			t.Errorf("after the error %v, the retry has the outcome %v and the error %v", firstErr, o, err)
		}
	})
}
