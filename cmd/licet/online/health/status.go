// Package health has the commands that report whether a cluster and a node are healthy, and what to do if not.
package health

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health/topology"
)

// statusTimeout limits the wait for each node, so that one that is down doesn't hide the others. After the first
// answer, the remaining nodes have stragglerTimeout.
const (
	statusTimeout    = 3 * time.Second
	stragglerTimeout = time.Second
)

// Status is `licet status`.
func Status() *cli.Command {
	return command.Verb{
		Name: "status", Usage: "show the health of the cluster", Run: showStatus,
		Flags: command.WatchFlags(&cli.BoolFlag{Name: "all", Usage: "query all members, not only the endpoints"}),
		About: "The command also shows broken links between nodes, what the loss of each site would mean, how many\n" +
			"seats would be lost in a network partition and, after an upgrade, whether you can still roll back.\n" +
			"Exit code 6: no leader was found. Exit code 1: the nodes are inconsistent with each other.\n" +
			"With -o json the output is {\"nodes\": [...]}. Each entry has the endpoint, and its status or\n" +
			"the error.",
	}.Command()
}

// Asked is what became of asking one node.
type Asked struct {
	Endpoint string          `json:"endpoint"`
	Status   json.RawMessage `json:"status,omitempty"`
	Problem  json.RawMessage `json:"problem,omitempty"`
	Value    *apiv1.NodeStatus
	err      error
}

func showStatus(s *command.Session) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	nodes := AskAll(s.Ctx(), c, s.EachNode(c))
	members := membersOf(s.Ctx(), c, nodes)
	expected := len(nodes)
	if s.Bool("all") {
		nodes = append(nodes, AskAll(s.Ctx(), c, unasked(nodes, members))...)
		expected = max(len(nodes), len(members))
	}
	found := examine(nodes, members, expected)
	shown := map[string]any{"nodes": nodes}
	rollback := noun.Rollback(members, time.Now())
	var outlook string
	for _, line := range topology.Cluster(members).Findings() {
		if line.Next != "" {
			found.add(line.Next, "%s", line.What)
		} else if line.Check == "sites" {
			outlook = line.What
		}
	}
	if x := exposureOf(s.Ctx(), c, nodes, members); x != nil {
		shown["exposure"] = x
		found.exposure(x)
	}
	if rollback != "" {
		shown["rollback"] = rollback
	}
	err = s.PrintOwn(shown, func(p *command.Page) {
		showNodes(p, nodes, found)
		if p.Short && outlook != "" {
			p.Line("Sites: %s.", command.Clean(outlook))
		}
		if rollback != "" {
			p.Line("%s", command.Clean(rollback))
		}
	})
	if err != nil || found.code == command.ExitOK {
		return err
	}
	return &command.Failure{Exit: found.code, Code: found.word, Detail: found.summary, Next: found.next}
}

// AskAll asks nodes side by side; the result is in the order of the endpoints.
func AskAll(ctx context.Context, c *client.Client, endpoints []string) []Asked {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	nodes := make([]Asked, len(endpoints))
	var asked sync.WaitGroup
	var first sync.Once
	for i, endpoint := range endpoints {
		asked.Go(func() {
			nodes[i] = askOne(ctx, c, endpoint)
			if nodes[i].Value != nil {
				first.Do(func() { time.AfterFunc(stragglerTimeout, func() { end(context.DeadlineExceeded) }) })
			}
		})
	}
	asked.Wait()
	return nodes
}

func askOne(ctx context.Context, c *client.Client, endpoint string) Asked {
	x := Asked{Endpoint: endpoint}
	one, err := c.At(endpoint)
	if err == nil {
		var a *client.Answer[apiv1.NodeStatus]
		if a, err = one.Status(ctx); err == nil {
			x.Status = a.Raw
			x.Value = &a.Value
			return x
		}
	}
	_, x.Problem = command.AsFailure(err)
	x.err = err
	return x
}

// membersOf gets the list of members from the nodes that have just answered. It is nil if none of them knows.
func membersOf(ctx context.Context, c *client.Client, nodes []Asked) []apiv1.Member {
	list := askLed(ctx, c, nodes, func(ctx context.Context, one *client.Client) (*client.Answer[apiv1.MemberList], error) {
		return one.Members(ctx)
	})
	if list == nil {
		return nil
	}
	return list.Members
}

// askLed returns the first answer of the nodes that know a leader, or nil.
func askLed[T any](
	ctx context.Context, c *client.Client, nodes []Asked,
	ask func(context.Context, *client.Client) (*client.Answer[T], error),
) *T {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	// A node that is not ready may be unable to reach the others, and knows less.
	ready := slices.DeleteFunc(slices.Clone(nodes), func(x Asked) bool { return x.Value == nil || !x.Value.Ready })
	if len(ready) > 0 {
		nodes = ready
	}
	for _, x := range nodes {
		if x.Value == nil || x.Value.Leader == "" {
			continue
		}
		one, err := c.At(x.Endpoint)
		if err != nil {
			continue
		}
		if a, err := ask(ctx, one); err == nil {
			return &a.Value
		}
	}
	return nil
}

// unasked are the addresses of members that no endpoint answered for.
func unasked(nodes []Asked, members []apiv1.Member) []string {
	var more []string
	for _, m := range members {
		asked := slices.ContainsFunc(nodes, func(x Asked) bool {
			return strings.TrimRight(m.HTTP, "/") == x.Endpoint || x.Value != nil && x.Value.ID == m.ID
		})
		if !asked && m.HTTP != "" {
			more = append(more, m.HTTP)
		}
	}
	return more
}

// brief says how many nodes serve if that is all that they tell the caller, and is empty otherwise (rule M7).
func brief(nodes []Asked) string {
	if !slices.ContainsFunc(nodes, func(x Asked) bool { return x.Value != nil && x.Value.Brief }) {
		return ""
	}
	ready := slices.DeleteFunc(slices.Clone(nodes), func(x Asked) bool { return x.Value == nil || !x.Value.Ready })
	return fmt.Sprintf("The license server is ready at %d of its %d addresses. "+
		"Only its operators can see more details.", len(ready), len(nodes))
}

func showNodes(p *command.Page, nodes []Asked, found diagnosis) {
	if brief(nodes) != "" {
		p.Line("%s", found.summary)
		return
	}
	var rows [][]string
	for _, x := range nodes {
		if x.Value == nil {
			rows = append(rows, []string{"", x.Endpoint, "", "", "", "", "", "", "no"})
			continue
		}
		v := x.Value
		rows = append(rows, []string{
			v.ID,
			x.Endpoint,
			v.Site,
			string(v.Role),
			v.Leader,
			noun.Number(v.Consensus.Term),
			noun.Number(v.State.Index),
			short(v.State.Digest),
			noun.YesNo(v.Ready),
		})
	}
	p.Table([]string{"NODE", "ENDPOINT", "SITE", "ROLE", "LEADER", "TERM", "INDEX", "DIGEST", "READY"}, rows)
	showVitals(p, nodes)
	p.Line("\n%s", command.Clean(found.summary))
	found.show(p)
}

// show tells what is wrong and what to do.
func (f *diagnosis) show(p *command.Page) {
	for _, wrong := range f.wrong {
		p.Line("- %s", command.Clean(wrong.what))
		p.Line("  next: %s", command.Clean(wrong.next))
	}
}

// showVitals shows what a node is healthy by, of the nodes that answered.
func showVitals(p *command.Page, nodes []Asked) {
	var rows [][]string
	for _, x := range nodes {
		if v := x.Value; v != nil {
			behind := v.Consensus.CommitIndex - min(v.Consensus.CommitIndex, v.Consensus.AppliedIndex)
			rows = append(rows, []string{
				v.ID, v.Version, noun.Number(behind), noun.Contact(v.Consensus.LastContactMs),
				strconv.Itoa(v.Queue.Waiting), trust(v.Clock), strings.Replace(trust(v.Clock), "believed", "in sync", 1),
				space(v.Disk), until(v.CertificateEnds),
			})
		}
	}
	if rows != nil {
		p.Line("")
		p.Table([]string{
			"NODE", "VERSION", "TO APPLY", "LAST CONTACT", "WAITING", "CLOCK|", "|CLOCK", "DISK FREE", "CERTIFICATE",
		}, rows)
	}
}

func trust(c *apiv1.ClockStatus) string {
	switch {
	case c == nil:
		return ""
	case c.Believed:
		return "believed"
	}
	return "not believed"
}

func space(d *apiv1.DiskSpace) string {
	if d == nil {
		return ""
	}
	return amountOf(d.FreeBytes) + " (" + shareOf(d) + ")"
}

func until(ends *time.Time) string {
	if ends == nil {
		return ""
	}
	return ending(*ends, time.Now())
}

func short(digest string) string { return digest[:min(12, len(digest))] }
