// Package health has the commands that report whether a cluster and a node are healthy, and what to do if not. The
// checks of a cluster are in admin/health. This package prints them, and adds the checks of this machine's node.
// It is not a stable API.
package health

import (
	"cmp"
	"context"
	"encoding/json"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/admin/health/topology"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Status is `licet status`.
func Status() *cli.Command {
	return command.Verb{
		Name: "status", Usage: "show the health of the cluster", Run: showStatus,
		Flags: command.WatchFlags(command.BoolFlag("all", "query all members, as a terminal always does")),
		About: "The command also shows broken links between nodes, what the loss of each site would mean, how many\n" +
			"seats would be lost in a network partition and, after an upgrade, whether you can still roll back.\n" +
			"Exit code 6: no leader was found. Exit code 1: the nodes are inconsistent with each other.\n" +
			"With -o json the output is {\"nodes\": [...]}. Each entry has the endpoint, and its status or\n" +
			"the error.",
	}.Command()
}

// takeSnapshot queries the command's endpoints and, if allMembers is set, the other members too.
func takeSnapshot(s *command.Session, c *client.Client, allMembers bool) *health.Snapshot {
	snapshot := health.TakeSnapshot(s.Ctx(), c, s.NodeEndpoints(c))
	if allMembers {
		snapshot.QueryOtherMembers(s.Ctx(), c)
	}
	for i, node := range snapshot.Nodes {
		if node.Err != nil {
			// The command line has more specific advice than the client, such as the flag for a token.
			failure, _ := command.AsFailure(node.Err)
			snapshot.Nodes[i].Failure.Next = failure.Next
		}
	}
	return snapshot
}

func showStatus(s *command.Session) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	snapshot := takeSnapshot(s, c, s.Bool("all") || s.AtTerminal())
	if snapshot.PublicURL() != "" || !s.Bool("all") {
		// Clients use the public URL or the endpoints, so it is no fault if a healthy member can't be reached at its
		// own address.
		snapshot.DropIndirectNodes()
	}
	diagnosis := snapshot.Diagnose()
	nodes := make([]nodeJSON, len(snapshot.Nodes))
	for i, node := range snapshot.Nodes {
		nodes[i] = nodeJSON{Endpoint: node.Endpoint, Status: node.RawStatus}
		if node.Err != nil {
			_, nodes[i].Problem = command.AsFailure(node.Err)
		}
	}
	output := map[string]any{"nodes": nodes}
	// The exposure is how many of the seats in use would be lost in a network partition.
	if exposure := snapshot.QueryExposure(s.Ctx(), c); exposure != nil {
		output["exposure"] = exposure
		diagnosis.Problems.CheckExposure(exposure)
	}
	rollback := noun.DescribeRollback(snapshot.Members, time.Now())
	if rollback != "" {
		output["rollback"] = rollback
	}
	err = s.PrintValue(output, func(p *command.Page) {
		showCluster(p, snapshot, diagnosis)
		if rollback != "" {
			p.SafeLine("%s", rollback)
		}
	})
	return cmp.Or(err, statusError(snapshot, diagnosis))
}

// statusError returns the error with which `licet status` exits, or nil if the cluster is working.
func statusError(snapshot *health.Snapshot, diagnosis health.Diagnosis) error {
	fail := func(exit int, code string) error {
		return &command.Failure{Exit: exit, Code: code, Detail: diagnosis.Summary, Next: diagnosis.Next}
	}
	switch diagnosis.State {
	case health.Rejected:
		rejection, _ := command.AsFailure(snapshot.UnanimousRejection().Err)
		return fail(rejection.Exit, rejection.Code)
	case health.Unreachable:
		return fail(command.ExitUnreachable, "unreachable")
	case health.Inconsistent:
		return fail(command.ExitInternal, "internal")
	case health.NoLeader:
		return fail(command.ExitUnreachable, "no_leader")
	case health.Working:
	}
	return nil
}

// nodeJSON is one node in the output of `licet status -o json`.
type nodeJSON struct {
	Endpoint string          `json:"endpoint"`
	Status   json.RawMessage `json:"status,omitempty"`
	Problem  json.RawMessage `json:"problem,omitempty"`
}

func showCluster(p *command.Page, snapshot *health.Snapshot, diagnosis health.Diagnosis) {
	if snapshot.DetailsWithheld() {
		p.Line("%s", diagnosis.Summary)
		return
	}
	if p.AtTerminal() {
		showWholeCluster(p, snapshot, diagnosis)
		p.Gap()
	} else {
		showNodes(p, snapshot.Nodes)
		showResources(p, snapshot.Statuses())
		p.SafeLine("\n%s", diagnosis.Summary)
	}
	members := topology.Cluster(snapshot.Members)
	if address := snapshot.PublicURL(); address != "" && members != nil {
		p.SafeLine("Healthy members behind the public address %s: %d of %d.",
			address, len(members.Healthy()), len(members))
	}
	showProblems(p, diagnosis.Problems)
	for _, line := range members.Findings() {
		// A terminal also shows which sites the cluster can lose without harm.
		if p.Short && line.Check == "sites" && line.Next == "" {
			p.SafeLine("Sites: %s.", line.What)
		}
	}
}

// showWholeCluster has the summary, and one row for each member, whether or not it has responded.
func showWholeCluster(p *command.Page, snapshot *health.Snapshot, diagnosis health.Diagnosis) {
	if diagnosis.State == health.Working { // any other summary ends the output, as its error
		p.SafeLine("%s\n", diagnosis.Summary)
	}

	var rows [][]any
	for _, x := range snapshot.Overview() {
		status := cmp.Or(x.Status, new(apiv1.NodeStatus))
		var disk, certificate, behind, term, index any
		if status.Disk != nil {
			disk = command.Drawing(formatFreeDisk(status.Disk))
		}
		if status.CertificateEnds != nil {
			certificate = noun.Day(*status.CertificateEnds)
		}
		if x.Status != nil {
			behind, term, index = health.UnappliedEntries(status.Consensus), status.Consensus.Term, status.State.Index
		}
		_, clock := describeClock(status.Clock)
		rows = append(rows, []any{
			cmp.Or(x.ID, x.Endpoint), x.Site, x.Role, x.State, disk, x.Version, clock, certificate, x.Endpoint,
			noun.FormatLastContact(status.Consensus.LastContactMs), behind, term, index,
			health.ShortDigest(status.State.Digest),
		})
	}

	header := []string{"NODE", "SITE!", "ROLE!", "STATE!", "DISK FREE", "VERSION", "CLOCK", "CERTIFICATE UNTIL"}
	if p.Wide {
		header = append(header, "ENDPOINT", "LAST CONTACT", "TO APPLY", "TERM", "INDEX", "DIGEST")
	}
	p.Table(header, rows)
}

func formatFreeDisk(disk *apiv1.DiskSpace) string {
	return health.FormatBytes(disk.FreeBytes) + " (" + health.FormatFreeShare(disk) + ")"
}

func showProblems(p *command.Page, problems health.Problems) {
	if p.AtTerminal() {
		showCauses(p, problems.ByCause())
		p.Gap()
		return
	}
	for _, problem := range problems {
		p.SafeLine("- %s", problem.Detail)
		p.SafeLine("  next: %s", problem.Next)
	}
}

func showNodes(p *command.Page, nodes []health.Node) {
	var rows [][]any
	for _, node := range nodes {
		if node.Status == nil {
			rows = append(rows, []any{"", node.Endpoint, "", "", "", "", "", "", "no"})
			continue
		}
		status := node.Status
		rows = append(rows, []any{
			status.ID,
			node.Endpoint,
			status.Site,
			string(status.Role),
			status.Leader,
			status.Consensus.Term,
			status.State.Index,
			health.ShortDigest(status.State.Digest),
			humanize.YesNo(status.Ready),
		})
	}
	p.Table([]string{"NODE", "ENDPOINT", "SITE", "ROLE", "LEADER", "TERM", "INDEX", "DIGEST", "READY"}, rows)
}

// showResources prints the load, clock, disk and certificate of each node that has responded.
func showResources(p *command.Page, statuses []*apiv1.NodeStatus) {
	if len(statuses) == 0 {
		return
	}
	var rows [][]any
	for _, status := range statuses {
		var disk, certificate string
		if status.Disk != nil {
			disk = formatFreeDisk(status.Disk)
		}
		if status.CertificateEnds != nil {
			certificate = health.FormatExpiry(*status.CertificateEnds)
		}
		pipeClock, terminalClock := describeClock(status.Clock)
		rows = append(rows, []any{
			status.ID, status.Version, health.UnappliedEntries(status.Consensus),
			noun.FormatLastContact(status.Consensus.LastContactMs), strconv.Itoa(status.Queue.Waiting),
			pipeClock, terminalClock, disk, certificate,
		})
	}
	p.Line("")
	p.Table([]string{
		"NODE", "VERSION", "TO APPLY", "LAST CONTACT", "WAITING", "CLOCK|", "|CLOCK", "DISK FREE", "CERTIFICATE",
	}, rows)
}

// describeClock returns the state of a clock in the words for a pipe, and in clearer ones for a terminal.
func describeClock(clock *apiv1.ClockStatus) (forPipe, forTerminal string) {
	switch {
	case clock == nil:
		return "", ""
	case clock.Believed:
		return "believed", "in sync"
	}
	return "not believed", "not in sync"
}

// Members is `licet cluster members`.
func Members() *cli.Command {
	return command.Verb{
		Name:  "members",
		Usage: "list the members of the cluster, with their role, health and clock",
		Flags: command.WatchFlags(),
		Run:   listMembers,
	}.Command()
}

func listMembers(s *command.Session) error {
	read := func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.MemberList], error) {
		return c.Members(s.Ctx())
	}
	return s.QueryFunc(read).Print(func(p *command.Page, list apiv1.MemberList) {
		p.Table(noun.MemberColumns.List(list.Members))
		problems := health.MemberProblems(list.Members)
		if len(problems) > 0 {
			p.Line("")
		}
		showProblems(p, problems)
	})
}

// Ready is `licet cluster ready`.
func Ready() *cli.Command {
	return command.Verb{
		Name: "ready", Usage: "check that nodes are ready to serve requests; needs no token",
		Run: probeEach((*client.Client).Ready, "serves", "is ready"),
		About: "Exit code 6: at least one of the nodes in --endpoints is not ready or does not respond.\n" +
			"With -o json the output is {\"ready\": [...]}, a list of the endpoints.",
	}.Command()
}

// Alive is `licet cluster alive`.
func Alive() *cli.Command {
	return command.Verb{
		Name: "alive", Usage: "check that nodes are running, for health checks; needs no token",
		Run: probeEach((*client.Client).Health, "runs", "is running"),
		About: "A node without a quorum is alive but not ready; restarting it would not help.\n" +
			"Exit code 6: at least one of the nodes in --endpoints does not respond.\n" +
			"With -o json the output is {\"alive\": [...]}, a list of the endpoints.",
	}.Command()
}

// probeEach returns a command that probes the endpoints in turn, and stops at the first one that fails. After each
// endpoint, it prints pipeText for scripts, or terminalText on a terminal.
func probeEach(
	probe func(*client.Client, context.Context) (*client.Answer[apiv1.Health], error), pipeText, terminalText string,
) func(*command.Session) error {
	return command.WithArg((*command.Session).Client, func(s *command.Session, c *client.Client) error {
		endpoints := s.NodeEndpoints(c)
		for _, endpoint := range endpoints {
			nodeClient, err := c.At(endpoint)
			if err != nil {
				return err
			}
			if _, err := probe(nodeClient, s.Ctx()); err != nil {
				return err
			}
		}
		return s.PrintValue(map[string][]string{s.Command.Name: endpoints}, func(p *command.Page) {
			text := pipeText
			if p.Short {
				text = terminalText
			}
			for _, endpoint := range endpoints {
				p.SafeLine("%s %s", endpoint, text)
			}
		})
	})
}
