package raftnet

import (
	"math/bits"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/internal/testsupport/race"
)

// The model is Raft with a few nodes, and provesCommit. A follower may get any part of any leader's log at any time,
// which covers lost, late and repeated messages. A node that crashes just does nothing for a while, and a new leader
// then loses the first entry of its term if it had sent but not stored it.

const modelNodes, modelTerms = 5, 5

// modelLog has three bytes for each entry: its term, its raft.LogType, and the set of voters that is in force at it.
type modelLog string

const entrySize = 3

func (l modelLog) last() (term byte, kind raft.LogType, voters byte) {
	return l[len(l)-3], raft.LogType(l[len(l)-2]), l[len(l)-1]
}

func (l modelLog) voters() byte { return l[len(l)-1] }

func (l modelLog) with(term byte, kind raft.LogType, voters byte) modelLog {
	return l + modelLog([]byte{term, byte(kind), voters})
}

func (l modelLog) has(prefix modelLog) bool { return strings.HasPrefix(string(l), string(prefix)) }

func (l modelLog) isAsNewAs(other modelLog) bool {
	term, _, _ := l.last()
	otherTerm, _, _ := other.last()
	return term > otherTerm || term == otherTerm && len(l) >= len(other)
}

// modelBounds says how many nodes there are, how many of them vote at first, and how much may still happen.
type modelBounds struct{ nodes, voters, elections, changes, commands byte }

type modelTerm struct {
	leader byte
	log    modelLog
	// counted is how much of the log the leader knows to be committed, and confirmed how much any node does.
	counted, confirmed int
}

type modelState struct {
	modelBounds
	newest byte
	term   [modelNodes]byte
	log    [modelNodes]modelLog
	terms  [modelTerms]modelTerm
}

// mistake falsifies what provesCommit is told. before is the follower's log before the append.
type mistake func(a *storedAppend, before modelLog)

func isQuorum(nodes, voters byte) bool {
	return 2*bits.OnesCount8(nodes&voters) > bits.OnesCount8(voters)
}

func modelID(node byte) raft.ServerID { return raft.ServerID("abcde"[node : node+1]) }

// modelMembers has the configuration for each set of voters.
var modelMembers = func() (all [1 << modelNodes][modelNodes]raft.Server) {
	for voters := range all {
		for node := range byte(modelNodes) {
			all[voters][node] = raft.Server{ID: modelID(node), Suffrage: raft.Nonvoter}
			if voters&(1<<node) != 0 {
				all[voters][node].Suffrage = raft.Voter
			}
		}
	}
	return all
}()

func (s modelState) elect(next func(modelState)) {
	for leader := range s.nodes {
		voters := s.log[leader].voters()
		for quorum := range byte(1) << s.nodes {
			isSmallest := quorum&^voters == 0 && bits.OnesCount8(quorum) == bits.OnesCount8(voters)/2+1
			n, wins := s, s.elections > 0 && isSmallest && quorum&(1<<leader) != 0
			for node := range s.nodes {
				if quorum&(1<<node) != 0 {
					n.term[node], wins = s.newest+1, wins && s.log[leader].isAsNewAs(s.log[node])
				}
			}
			if wins {
				n.elections--
				n.newest++
				n.terms[n.newest] = modelTerm{leader: leader, log: s.log[leader].with(n.newest, raft.LogNoop, voters)}
				next(n)
			}
		}
	}
}

// lead adds a command or a change of members, which the leader stores before it sends it.
func (s modelState) lead(term byte, next func(modelState)) {
	t := s.terms[term]
	if s.term[t.leader] != term || s.log[t.leader] != t.log {
		return
	}
	add := func(n modelState, kind raft.LogType, voters byte) {
		n.log[t.leader] = t.log.with(term, kind, voters)
		n.terms[term].log = n.log[t.leader]
		n.count(term)
		next(n)
	}
	if n := s; n.commands > 0 {
		n.commands--
		add(n, raft.LogCommand, t.log.voters())
	}

	// The last change, and an entry of this term, must be committed first.
	mayChange := s.changes > 0 && t.counted > 0 && t.log[:t.counted].voters() == t.log.voters()
	for node := range s.nodes {
		if n := s; mayChange && t.log.voters() != 1<<node {
			n.changes--
			add(n, raft.LogConfiguration, t.log.voters()^1<<node)
		}
	}
}

// count is Raft's own rule for commits.
func (s *modelState) count(term byte) {
	t := &s.terms[term]
	for end := t.counted + entrySize; end <= len(t.log); end += entrySize {
		var copies byte
		for node := range s.nodes {
			if s.term[node] == term && s.log[node].has(t.log[:end]) {
				copies |= 1 << node
			}
		}
		if entryTerm, _, _ := t.log[:end].last(); entryTerm == term && isQuorum(copies, t.log.voters()) {
			t.counted, t.confirmed = end, max(t.confirmed, end)
		}
	}
}

// deliver gives a node the first part of a leader's log. The leader itself thus stores its first entry.
func (s modelState) deliver(term, node byte, sent modelLog, falsify mistake) (n modelState, early bool) {
	n = s
	accepted := s.term[node] <= term
	if accepted {
		n.term[node] = term
		if !s.log[node].has(sent) {
			n.log[node] = sent
		}
		n.count(term)
	}

	lastTerm, kind, _ := sent.last()
	a := storedAppend{
		accepted: accepted, leader: modelID(s.terms[term].leader), term: uint64(term),
		last: &raft.Log{Term: uint64(lastTerm), Type: kind}, members: modelMembers[n.log[node].voters()][:],
		isSelf: func(m raft.Server) bool { return m.ID == modelID(node) },
	}
	falsify(&a, s.log[node])
	early = node != s.terms[term].leader && a.provesCommit() && len(sent) > n.terms[term].confirmed
	if early {
		n.terms[term].confirmed = len(sent)
	}
	return n, early
}

// losesConfirmedEntry reports whether a leader lacks an entry that was confirmed in an earlier term.
func (s modelState) losesConfirmedEntry() bool {
	for term, t := range s.terms[:s.newest] {
		for _, later := range s.terms[term+1 : s.newest+1] {
			if !later.log.has(t.log[:t.confirmed]) {
				return true
			}
		}
	}
	return false
}

// explore visits all states until one loses an entry. early counts the commits that only a follower knew of.
func explore(bounds modelBounds, falsify mistake) (loss *modelState, states, early int) {
	first := modelState{modelBounds: bounds, newest: 1}
	log := modelLog("").with(1, raft.LogNoop, 1<<bounds.voters-1)
	first.terms[1] = modelTerm{log: log, counted: entrySize, confirmed: entrySize}
	for node := range bounds.nodes {
		first.term[node], first.log[node] = 1, log
	}

	seen, todo := map[modelState]bool{}, []modelState{first}
	next := func(s modelState) {
		if !seen[s] {
			seen[s], todo = true, append(todo, s)
		}
	}
	for len(todo) > 0 {
		s := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if s.losesConfirmedEntry() {
			return &s, len(seen), early
		}
		s.elect(next)
		// What the last possible leader does can't harm any later one.
		for term := byte(1); term < s.newest+min(s.elections, 1); term++ {
			s.lead(term, next)
			for i := range int(s.nodes) * len(s.terms[term].log) / entrySize {
				node, end := byte(i)%s.nodes, (i/int(s.nodes)+1)*entrySize
				n, isEarly := s.deliver(term, node, s.terms[term].log[:end], falsify)
				if n != s {
					next(n)
				}
				if isEarly {
					early++
				}
			}
		}
	}
	return nil, len(seen), early
}

var (
	manyElections = modelBounds{nodes: 3, voters: 3, elections: 3, commands: 1}
	threeVoters   = modelBounds{nodes: 4, voters: 3, elections: 1, changes: 2, commands: 1}
	fourVoters    = modelBounds{nodes: 4, voters: 4, elections: 1, changes: 2, commands: 1}
	fiveVoters    = modelBounds{nodes: 5, voters: 5, elections: 1, changes: 1, commands: 1}
	rivalChanges  = modelBounds{nodes: 4, voters: 3, elections: 2, changes: 2, commands: 1}
)

// E3
func TestNoLeaderLacksWhatAFollowerHasConfirmed(t *testing.T) {
	race.SkipSequential(t)
	t.Parallel()
	all := []modelBounds{manyElections, threeVoters, fourVoters, fiveVoters}
	if !testing.Short() {
		all = append(all, rivalChanges)
	}
	earlyCommits := 0
	for _, bounds := range all {
		loss, states, early := explore(bounds, func(*storedAppend, modelLog) {})
		t.Logf("%+v: %d states, and %d commits by a follower", bounds, states, early)
		earlyCommits += early
		if loss != nil {
			t.Errorf("an entry is lost in %+v", *loss)
		}
	}
	if earlyCommits == 0 {
		t.Error("no follower ever knew of a commit before its leader")
	}
}

func TestEachConditionOfAFollowersCommitIsNeeded(t *testing.T) {
	race.SkipSequential(t)
	t.Parallel()
	// otherVoter returns a voter that is neither the leader nor the follower.
	otherVoter := func(a *storedAppend) (id raft.ServerID) {
		for _, m := range a.members {
			if m.Suffrage == raft.Voter && m.ID != a.leader && !a.isSelf(m) {
				id = m.ID
			}
		}
		return id
	}
	for name, c := range map[string]struct {
		bounds  modelBounds
		falsify mistake
	}{
		"Raft has accepted the append": {manyElections, func(a *storedAppend, _ modelLog) { a.accepted = true }},
		"the entry is of this term":    {manyElections, func(a *storedAppend, _ modelLog) { a.last.Term = a.term }},
		"the leader has stored it": {manyElections, func(a *storedAppend, _ modelLog) {
			a.last.Type = raft.LogCommand
		}},
		"the members are those after the append": {threeVoters, func(a *storedAppend, before modelLog) {
			a.members = modelMembers[before.voters()][:]
		}},
		"the follower is the admitted voter": {threeVoters, func(a *storedAppend, _ modelLog) {
			if id := otherVoter(a); !a.provesCommit() {
				a.isSelf = func(m raft.Server) bool { return m.ID == id }
			}
		}},
		"the leader is a voter": {fourVoters, func(a *storedAppend, _ modelLog) {
			if a.members[a.leader[0]-'a'].Suffrage != raft.Voter {
				a.leader = otherVoter(a)
			}
		}},
		"the two are a quorum": {fiveVoters, func(a *storedAppend, _ modelLog) { a.members = a.members[:3] }},
	} {
		if loss, states, _ := explore(c.bounds, c.falsify); loss == nil {
			t.Errorf("without the condition that %s, none of %d states loses an entry", name, states)
		}
	}
}
