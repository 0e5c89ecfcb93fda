package health

import (
	"strconv"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health"
	"github.com/licet/licet/internal/health/topology"
	"github.com/licet/licet/internal/humanize"
)

// showCluster prints the text form of `licet status`: two tables of nodes, a summary, and the problems.
func showCluster(p *command.Page, snapshot *health.Snapshot, diagnosis health.Diagnosis) {
	if snapshot.DetailsWithheld() {
		p.Line("%s", diagnosis.Summary)
		return
	}
	showNodes(p, snapshot.Nodes)
	showResources(p, snapshot.Statuses())
	p.Line("\n%s", command.Sanitise(diagnosis.Summary))
	members := topology.Cluster(snapshot.Members)
	if address := snapshot.PublicURL(); address != "" && members != nil {
		p.Line("Healthy members behind the public address %s: %d of %d.",
			command.Sanitise(address), len(members.Healthy()), len(members))
	}
	showProblems(p, diagnosis.Problems)
	for _, line := range members.Findings() {
		// A terminal also shows which sites the cluster can lose without harm.
		if p.Short && line.Check == "sites" && line.Next == "" {
			p.Line("Sites: %s.", command.Sanitise(line.What))
		}
	}
}

func showProblems(p *command.Page, problems health.Problems) {
	for _, problem := range problems {
		p.Line("- %s", command.Sanitise(problem.Detail))
		p.Line("  next: %s", command.Sanitise(problem.Next))
	}
}

func showNodes(p *command.Page, nodes []health.Node) {
	var rows [][]string
	for _, node := range nodes {
		if node.Status == nil {
			rows = append(rows, []string{"", node.Endpoint, "", "", "", "", "", "", "no"})
			continue
		}
		status := node.Status
		rows = append(rows, []string{
			status.ID,
			node.Endpoint,
			status.Site,
			string(status.Role),
			status.Leader,
			humanize.FormatUint(status.Consensus.Term),
			humanize.FormatUint(status.State.Index),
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
	var rows [][]string
	for _, status := range statuses {
		var disk, certificate string
		if status.Disk != nil {
			disk = health.FormatBytes(status.Disk.FreeBytes) + " (" + health.FormatFreeShare(status.Disk) + ")"
		}
		if status.CertificateEnds != nil {
			certificate = health.FormatExpiry(*status.CertificateEnds)
		}
		pipeClock, terminalClock := describeClock(status.Clock)
		rows = append(rows, []string{
			status.ID, status.Version, humanize.FormatUint(health.UnappliedEntries(status.Consensus)),
			noun.FormatLastContact(status.Consensus.LastContactMs), strconv.Itoa(status.Queue.Waiting),
			pipeClock, terminalClock, disk, certificate,
		})
	}
	p.Line("")
	// The column "CLOCK|" appears only in a pipe, and "|CLOCK" only on a terminal.
	p.Table([]string{
		"NODE", "VERSION", "TO APPLY", "LAST CONTACT", "WAITING", "CLOCK|", "|CLOCK", "DISK FREE", "CERTIFICATE",
	}, rows)
}

// describeClock returns the state of a clock in the released words, which scripts parse, and in clearer ones.
func describeClock(clock *apiv1.ClockStatus) (forPipe, forTerminal string) {
	switch {
	case clock == nil:
		return "", ""
	case clock.Believed:
		return "believed", "in sync"
	}
	return "not believed", "not in sync"
}
