package cluster_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm/refusals"
)

// joiners configures all sites, and starts a cluster from the first n. The rest are ready to join
// it.
func joiners(t *testing.T, n, all int) (list, later []*site) {
	t.Helper()
	every := sites(t, all)
	var addresses []string
	for _, s := range every[:n] {
		addresses = append(addresses, s.listen)
	}
	for _, s := range every {
		s.options.ExpectedNodes, s.options.Peers = n, addresses
	}
	for _, s := range every[:n] {
		s.start()
	}
	oneCluster(t, every[:n])
	return every[:n], every[n:]
}

func (s *site) voter() error {
	if status := s.node.Status(); !status.Voter {
		return fmt.Errorf("%s is %s, voter %v", s.options.ID, status.Role, status.Voter)
	}
	return nil
}

// followers returns the nodes in order, with the followers first and the leader last.
func followers(t *testing.T, list []*site) []*site {
	t.Helper()
	leader := leaderOf(t, list)
	var others []*site
	for _, s := range list {
		if s != leader {
			others = append(others, s)
		}
	}
	return append(others, leader)
}

// A dead member can be removed, but not a member that the majority depends on. A node that was
// removed while it was down finds out when it returns. So does the member removed from a cluster of
// two.
func TestDeadMemberIsRemovedAndTheQuorumKept(t *testing.T) {
	virtually(t, func(t *testing.T) {
		order := followers(t, startAll(t, 3))
		dead, other, leader := order[0], order[1], order[2]
		leader.propose(putContract(t, 30))
		dead.stop()
		for _, asked := range []*site{leader, other} {
			err := asked.node.RemoveMember(t.Context(), other.options.ID, byOperator)
			if codeOf(err) != cluster.MemberRefused || !strings.Contains(err.Error(), "2 are needed") {
				t.Fatalf(
					"with %s down, %s was removed through %s: %v",
					dead.options.ID,
					other.options.ID,
					asked.options.ID,
					err,
				)
			}
		}
		if err := other.node.Leave(t.Context(), byOperator); codeOf(err) != cluster.MemberRefused {
			t.Fatalf("with %s down, %s left: %v", dead.options.ID, other.options.ID, err)
		}
		if err := other.node.RemoveMember(t.Context(), dead.options.ID, byOperator); err != nil {
			t.Fatal(err)
		}
		leader.propose(createInstance("without-the-dead", 1))

		dead.start()
		endsAsNoMember(t, dead)
		if err := dead.tryStart(); !errors.Is(err, cluster.ErrNotMember) {
			t.Fatalf("a removed node started again: %v", err)
		}
		// On a busy machine, the other node may be the leader by now.
		order = followers(t, []*site{other, leader})
		other, leader = order[0], order[1]
		if err := leader.node.RemoveMember(t.Context(), other.options.ID, byOperator); err != nil {
			t.Fatal(err)
		}
		endsAsNoMember(t, other)
		leader.propose(createInstance("alone", 1))
	})
}

// endsAsNoMember waits until a node reports that it was removed, and stops it.
func endsAsNoMember(t *testing.T, s *site) {
	t.Helper()
	select {
	case err := <-s.node.Failed():
		if !errors.Is(err, cluster.ErrNotMember) || !strings.Contains(err.Error(), "was removed from the cluster") {
			t.Fatal(err)
		}
	case <-time.After(20 * time.Second):
		t.Fatalf("%s goes on although it was removed", s.options.ID)
	}
	s.stop()
}

// A replica stays a non-voter while a later node is promoted. It serves linearizable reads,
// forwards writes, and can move to another address.
func TestReplicaNeverVotes(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list, later := joiners(t, 3, 5)
		replica, ordinary := later[0], later[1]
		replica.options.Nonvoter = true
		list[0].propose(putContract(t, 30))
		replica.start()
		replica.ready()
		eventually(t, "the replica is a member", func() error {
			_, err := memberOf(t, list[0], replica)
			return err
		})
		ordinary.start()
		eventually(t, "the ordinary node is a voter", ordinary.voter)
		for _, where := range []string{"at its first address", "at another one"} {
			if o := replica.propose(createInstance(strings.ReplaceAll(where, " ", "-"), 1)); o.Refusal != nil {
				t.Fatalf("the command was rejected: %v", refusals.Detail(o.Refusal))
			}
			if _, age, err := replica.node.Read(t.Context(), cluster.Consistency{}); err != nil || age != 0 {
				t.Fatalf("a linearizable read %s: age %s, %v", where, age, err)
			}
			m, err := memberOf(t, list[0], replica)
			if err != nil || m.Voter || !m.Replica || m.Address != replica.listen {
				t.Fatalf("%s the member is %+v (%v)", where, m, err)
			}
			replica.moveTo(freeAddress(t), list[0])
		}
		if err := list[0].node.TransferLeadership(
			t.Context(),
			replica.options.ID,
			byOperator,
		); codeOf(
			err,
		) != cluster.MemberRefused {
			t.Errorf("leadership went to a replica: %v", err)
		}
		sameDigests(t, append(list, replica, ordinary))
	})
}

func memberOf(t *testing.T, asked, of *site) (cluster.Member, error) {
	t.Helper()
	list, err := asked.node.Members(t.Context())
	if err != nil {
		return cluster.Member{}, err
	}
	for _, m := range list {
		if m.ID == of.options.ID {
			return m, nil
		}
	}
	return cluster.Member{}, fmt.Errorf("%s is no member", of.options.ID)
}

// moveTo restarts a node at another address and waits until others reach it there.
func (s *site) moveTo(address string, seenBy *site) {
	s.t.Helper()
	s.stop()
	s.listen, s.options.Advertise = address, address
	s.start()
	eventually(s.t, s.options.ID+" is followed to "+address, func() error {
		list, err := seenBy.node.Members(s.t.Context())
		for _, m := range list {
			if m.ID == s.options.ID && m.Address == address && m.Reachable {
				return nil
			}
		}
		return fmt.Errorf("the members are %+v (%w)", list, err)
	})
	s.ready()
}

// All nodes move to new addresses one after the other. By the end, none of the configured peer
// addresses is valid.
func TestMembersAreFollowedToOtherAddresses(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		list[0].propose(putContract(t, 30))
		for i, s := range list {
			s.moveTo(freeAddress(t), list[(i+1)%3])
			s.propose(createInstance(s.options.ID, 1))
		}
		sameDigests(t, list)

		order := followers(t, list)
		leader, own := order[2], list[0].node.Status().View.ClusterID()
		for name, c := range map[string]struct {
			id, address, cluster string
			code                 cluster.Code
		}{
			"it still answers where it was": {order[0].options.ID, freeAddress(t), own, cluster.MemberRefused},
			"another cluster":               {order[0].options.ID, freeAddress(t), "another", cluster.MemberRefused},
			"no member":                     {"nobody", freeAddress(t), own, cluster.MemberNotFound},
			"another member's address":      {leader.options.ID, order[0].listen, own, cluster.MemberRefused},
		} {
			if err := leader.node.Move(c.id, c.address, c.cluster); codeOf(err) != c.code {
				t.Errorf("%s: Move returned %v, want code %s", name, err, c.code)
			}
		}
		if err := order[0].node.Move(order[0].options.ID, freeAddress(t), own); codeOf(err) != "not_leader" {
			t.Errorf("asked of a follower: %v", err)
		}

		alone := startAll(t, 1)
		alone[0].moveTo(freeAddress(t), alone[0])
		alone[0].propose(putContract(t, 30))
	})
}

// All nodes move at once. Later, one gets its first address back, as containers do.
func TestMemberReturnsToItsFirstAddress(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		first := map[*site]string{}
		var peers []string
		for _, s := range list {
			s.stop()
			first[s], s.listen = s.listen, freeAddress(t)
			peers = append(peers, s.listen)
		}
		for _, s := range list {
			s.options.Advertise, s.options.Peers = s.listen, peers
			s.start()
		}
		oneCluster(t, list)
		order := followers(t, list)
		order[0].moveTo(order[0].listen, order[2])
		order[0].moveTo(first[order[0]], order[2])
	})
}

// A new member's silence counts from its admission, however long the leader has led, also if its id was used before.
func TestNewMemberGetsTimeToRespond(t *testing.T) {
	virtually(t, func(t *testing.T) {
		const removeAfter = 20 * time.Second
		list := sites(t, 3)
		for _, s := range list {
			s.options.Policy.RemoveDeadAfter = removeAfter
			s.start()
		}
		leader := leaderOf(t, list).node.Raft()
		<-time.After(2 * removeAfter)
		for range 2 {
			if err := leader.AddNonvoter("rennes", raft.ServerAddress(freeAddress(t)), 0, 0).Error(); err != nil {
				t.Fatal(err)
			}
			for _, want := range []int{4, 3} {
				<-time.After(removeAfter * 3 / 4)
				if servers := leader.GetConfiguration().Configuration().Servers; len(servers) != want {
					t.Errorf("the members are %v, want %d", servers, want)
				}
			}
		}
	})
}

// Leadership moves to the preferred site, and returns there after that site recovers.
func TestLeadershipGoesToThePreferredSite(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		for _, s := range list {
			s.options.Policy.PreferredSites = []string{"paris", "lyon"}
			s.start()
		}
		oneCluster(t, list)
		leads := func(want *site) func() error {
			return func() error {
				if s := want.node.Status(); s.Role != cluster.Leader {
					return fmt.Errorf("it is %s", s.Role)
				}
				return nil
			}
		}
		eventually(t, "paris leads", leads(list[2]))
		list[2].stop()
		eventually(t, "lyon leads", leads(list[1]))
		list[2].start()
		eventually(t, "paris leads again", leads(list[2]))
		list[0].propose(putContract(t, 30))
	})
}

// A transfer picks a live node at the best site, never a node that is down.
func TestLeadershipIsHandedToWhoIsThere(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		for _, s := range list {
			s.options.Policy.PreferredSites, s.options.Policy.PreferredAfter = []string{"paris", "lyon"}, time.Hour
			s.start()
		}
		oneCluster(t, list)
		hands := func(to *site) {
			t.Helper()
			// The leader may just have stopped, and another node may be elected first.
			eventually(t, "bordeaux leads", func() error {
				if err := list[0].node.TransferLeadership(t.Context(), "bordeaux", byOperator); err != nil {
					return err
				}
				// A transfer ends when the old leader steps down, and the election comes after that.
				if role := list[0].node.Status().Role; role != cluster.Leader {
					return fmt.Errorf("it is %s", role)
				}
				return nil
			})
			eventually(t, "bordeaux would hand over to "+to.options.ID, func() error {
				if id := list[0].node.Successor(); id != to.options.ID {
					return fmt.Errorf("it would to %q", id)
				}
				return nil
			})
			list[0].node.HandOver(t.Context())
			if leader := leaderOf(t, list); leader != to {
				t.Fatalf("%s leads", leader.options.ID)
			}
		}
		hands(list[2])
		list[2].stop()
		hands(list[1])
	})
}

// If configured to, the leader removes a member that has been silent for long. It stops when too
// few voters would be left.
func TestSilentMemberIsRemovedDownToAFloor(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list := sites(t, 4)
		list[3].options.ExpectedNodes = 3
		for i, s := range list {
			s.options.ExpectedNodes, s.options.Peers = 3, []string{list[0].listen, list[1].listen, list[2].listen}
			s.options.Policy.RemoveDeadAfter = 3 * time.Second
			if i < 3 {
				s.start()
			}
		}
		oneCluster(t, list[:3])
		list[3].start()
		eventually(t, "the fourth node is a voter", list[3].voter)
		order := followers(t, list)
		leader := order[3]
		order[0].stop()
		members := func() int {
			found, err := leader.node.Members(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return len(found)
		}
		// To a leader that was suspended, even a healthy member looks silent.
		leader.node.RemoveSilent(order[1].options.ID)
		eventually(t, "the silent member is removed", func() error {
			if n := members(); n != 3 {
				return fmt.Errorf("%d members", n)
			}
			return nil
		})
		if _, err := memberOf(t, leader, order[1]); err != nil {
			t.Fatal(err)
		}
		order[1].stop()
		<-time.After(time.Minute)
		if n := members(); n != 3 {
			t.Errorf("%d members are left", n)
		}
		leader.propose(putContract(t, 30))
	})
}

// If join tokens are required, a node can only join with a token that was issued for it.
func TestJoinToken(t *testing.T) {
	virtually(t, func(t *testing.T) {
		all := sites(t, 3)
		log := new(lines)
		lone, stranger := all[0], all[1]
		lone.options.ExpectedNodes, lone.options.Peers, lone.options.Policy.RequireJoinToken = 1, nil, true
		lone.start()
		lone.ready()
		issue := func(node string, lasts time.Duration) string {
			token, _, err := lone.node.SignJoinToken(node, lasts)
			if err != nil {
				t.Fatal(err)
			}
			return token
		}
		foreign := startAll(t, 1)[0]
		other, _, err := foreign.node.SignJoinToken("lyon", time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		stranger.options.ExpectedNodes, stranger.options.Peers = 3, []string{lone.listen}
		stranger.options.Log = hclog.New(&hclog.LoggerOptions{Output: log, IndependentLevels: true})
		for _, c := range []struct{ token, why string }{
			{"", "has no join token"},
			{"licet", "was not issued by this cluster"},
			{other, "was not issued by this cluster"},
			{issue("paris", time.Hour), "a join token that is for node paris"},
			{issue("lyon", -time.Minute), "expired 1m"},
		} {
			stranger.options.JoinToken = c.token
			stranger.start()
			eventually(t, "it is refused: "+c.why, func() error {
				if len(log.with("looking for a cluster", c.why)) == 0 {
					return errors.New("it does not say so")
				}
				return nil
			})
			stranger.stop()
		}
		if _, err := memberOf(t, lone, stranger); err == nil {
			t.Fatal("it is a member")
		}
		stranger.options.JoinToken = issue("lyon", time.Hour)
		stranger.start()
		eventually(t, "it joins with its token", stranger.voter)
		if _, _, err := lone.node.SignJoinToken("lyon", time.Hour); codeOf(err) != cluster.MemberRefused {
			t.Errorf("a token for a member: %v", err)
		}
		if len(log.with(stranger.options.JoinToken)) > 0 {
			t.Error("the token stands in the log")
		}
	})
}

// D3: all nodes notice a follower's wrong clock before it ever leads, and the fault clears when the
// clock is corrected.
func TestD3FollowersWrongClockIsSeen(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		wrong := new(wrongClock)
		list[2].options.Clock = wrong
		for _, s := range list {
			s.start()
		}
		oneCluster(t, list)
		order := followers(t, list)
		if order[2] == list[2] {
			if err := list[2].node.TransferLeadership(t.Context(), list[0].options.ID, byOperator); err != nil {
				t.Fatal(err)
			}
			order = followers(t, list)
		}
		leader := order[2]
		wrong.ahead.Store(int64(time.Minute))
		eventually(t, "leader and follower know", func() error {
			own, leaders := list[2].node.Status().Clock, leader.node.Status().Clock
			if codeOf(own.Fault) != cluster.ClockSkew || leaders.Fault != nil {
				return fmt.Errorf("the follower says %w, the leader %w", own.Fault, leaders.Fault)
			}
			node, ahead := leaders.LargestOffset()
			if node != list[2].options.ID || (ahead-time.Minute).Abs() > 5*time.Second ||
				leaders.MaxSkew != 5*time.Second {
				return fmt.Errorf("the leader compared %+v", leaders)
			}
			return nil
		})
		list[2].propose(putContract(t, 30))
		near(t, list[2])
		wrong.ahead.Store(0)
		eventually(t, "its clock is believed again", func() error { return list[2].node.Status().Clock.Fault })
	})
}
