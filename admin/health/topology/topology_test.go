package topology

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/e2e/seed"
)

// world is the oracle's cluster. Nodes are numbers, sets of nodes are bit masks, and node 0 is the leader.
type world struct {
	// sites has a letter for each node.
	sites                   string
	replicas, down, lagging uint
	// blocked has the nodes that each node can't connect to.
	blocked [7]uint
}

func has(set uint, node int) bool { return set>>node&1 == 1 }

func (w world) voters() uint { return (1<<len(w.sites) - 1) &^ w.replicas }

func (w world) at(site rune) (set uint) {
	for i, s := range w.sites {
		if s == site {
			set |= 1 << i
		}
	}
	return set
}

func (w world) cluster() (c Cluster) {
	for i, site := range w.sites {
		m := apiv1.Member{ID: strconv.Itoa(i), Site: string(site), Voter: has(w.voters(), i), Leader: i == 0}
		links := new(apiv1.MemberLinks)
		for j := range w.sites {
			if has(w.blocked[i]|w.down, j) {
				links.Unreachable = append(links.Unreachable, strconv.Itoa(j))
			} else if i != j {
				links.Reaches = append(links.Reaches, strconv.Itoa(j))
			}
		}
		if !has(w.down, i) {
			m.Links, m.Healthy = links, !has(w.lagging, i)
		}
		c = append(c, m)
	}
	return c
}

// winners tries every candidate with every set of votes.
func (w world) winners(lost uint) (set uint) {
	for votes := range uint(1) << len(w.sites) {
		if votes&(lost|w.down|w.replicas) != 0 || bits.OnesCount(votes) <= bits.OnesCount(w.voters()&^votes) {
			continue
		}
		for i := range w.sites {
			if has(votes&^w.lagging, i) && votes&w.blocked[i] == 0 {
				set |= 1 << i
			}
		}
	}
	if has(set, 0) {
		return 1
	}
	return set
}

func (w world) stranded(lost uint) (sites []string) {
	for leader := range w.sites {
		serving := ^(w.down | w.blocked[leader])
		for i := range w.sites {
			serving &^= (w.blocked[i] >> leader & 1) << i
		}
		for i, site := range w.sites {
			if has(w.winners(lost), leader) && !has(lost, i) && w.at(site)&serving == 0 {
				sites = append(sites, string(site))
			}
		}
	}
	slices.Sort(sites)
	return slices.Compact(sites)
}

// fewestFatal tries every set of failures.
func (w world) fewestFatal() int {
	fewest := len(w.sites)
	for lost := range uint(1) << len(w.sites) {
		if w.winners(lost) == 0 {
			fewest = min(fewest, bits.OnesCount(lost))
		}
	}
	return fewest
}

func randomWorld(rng *rand.Rand) (w world) {
	n := 1 + rng.IntN(len(w.blocked))
	some := func() uint { return rng.UintN(1<<n) & rng.Uint() }
	for i := range n {
		w.sites += string("abcd"[rng.IntN(4)])
		w.blocked[i] = (rng.UintN(1<<n)&rng.Uint() | some()) &^ (1 << i)
	}
	w.blocked[0] &= some()
	few := func() uint { return some() & rng.UintN(1<<n) & rng.Uint() }
	w.replicas = few() &^ 1
	w.down = few() &^ 1
	w.lagging = w.blocked[0]
	return w
}

func TestAnalysisAgreesWithBruteForce(t *testing.T) {
	rng, weakPoints := seed.Rand(t.Name()), 0
	for range 2000 {
		w := randomWorld(rng)
		c := w.cluster()
		for _, site := range w.sites {
			quorum, stranded := c.simulateSiteLoss(string(site))
			wantQuorum, want := w.winners(w.at(site)) != 0, w.stranded(w.at(site))
			if quorum != wantQuorum || !slices.Equal(stranded, want) {
				t.Fatalf("%+v without %c: got %t and %v, want %t and %v", w, site, quorum, stranded, wantQuorum, want)
			}
		}
		var weak uint
		for _, id := range c.WeakPoint() {
			weak |= 1 << (id[0] - '0')
		}
		want := w.fewestFatal()
		if want >= (world{sites: w.sites, replicas: w.replicas, down: w.down | w.lagging}).fewestFatal() {
			want = 0
		}
		if bits.OnesCount(weak) != want || weak != 0 && w.winners(weak) != 0 {
			t.Fatalf("%+v: the weak point is %b, want %d nodes whose loss leaves no leader", w, weak, want)
		}
		weakPoints += min(want, 1)
	}
	if weakPoints < 50 {
		t.Errorf("only %d clusters had a weak point, want at least 50", weakPoints)
	}
}

func TestFindings(t *testing.T) {
	unmeasured := world{sites: "abc"}.cluster()
	unmeasured[2].Links = nil
	const fine, fatal = " is lost, the other sites keep granting", " is lost, the cluster loses its quorum"
	for name, tt := range map[string]struct {
		cluster Cluster
		// want has a part of each line. Problems begin with an exclamation mark.
		want []string
	}{
		"one node":   {world{sites: "a"}.cluster(), nil},
		"one site":   {world{sites: "aaa"}.cluster(), []string{"0, 1, 2 all reach"}},
		"five nodes": {world{sites: "aabbc"}.cluster(), []string{"all reach", "a or b or c" + fine}},
		"two sites":  {world{sites: "aab"}.cluster(), []string{"all reach", "!site a" + fatal, "site b" + fine}},
		"non-voters": {
			world{sites: "abc", replicas: 0b110}.cluster(), []string{"all reach", "!three sites", "b or c" + fine},
		},
		"a node is down":   {world{sites: "abc", down: 0b100}.cluster(), []string{"0, 1 all", "!a or b" + fatal}},
		"not measured yet": {unmeasured, []string{"links of 2 are unknown", "a or b or c" + fine}},
		"a star": {
			world{sites: "abc", blocked: [7]uint{0, 0b100, 0b010}}.cluster(),
			[]string{"!1 and 2 can't reach each other", "!site a" + fatal, "b or c" + fine},
		},
		"a one-way link": {
			world{sites: "abc", blocked: [7]uint{0, 0b100}}.cluster(),
			[]string{"!1 can't connect to node 2", "!quorum, but b may be unable", "b or c" + fine},
		},
	} {
		got := tt.cluster.Findings()
		if len(got) != len(tt.want) {
			t.Fatalf("%s: got %q, want %q", name, got, tt.want)
		}
		for i, line := range got {
			part, problem := strings.CutPrefix(tt.want[i], "!")
			if !strings.Contains(fmt.Sprint(line), part) || problem != (line.Next != "") {
				t.Errorf("%s: got %q, want %q", name, line, tt.want[i])
			}
		}
	}
}
