// Package health has the commands that report whether a cluster and a node are healthy, and what to do if not. The
// checks of a cluster are in internal/health. This package prints them, and adds the checks of this machine's node.
package health

import (
	"encoding/json"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health"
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
	defer c.Close()
	snapshot := takeSnapshot(s, c, s.Bool("all"))
	if snapshot.PublicURL() != "" {
		// Clients use the public URL, so it is no fault if a healthy member can't be reached at its own address.
		snapshot.DropIndirectNodes()
	}
	diagnosis := snapshot.Diagnose()
	output := map[string]any{"nodes": nodesAsJSON(snapshot.Nodes)}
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
			p.Line("%s", command.Sanitise(rollback))
		}
	})
	if err != nil {
		return err
	}
	return statusError(snapshot, diagnosis)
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
	// Value repeats Status. It stays because earlier releases printed it.
	Value *apiv1.NodeStatus
}

func nodesAsJSON(nodes []health.Node) []nodeJSON {
	list := make([]nodeJSON, len(nodes))
	for i, node := range nodes {
		list[i] = nodeJSON{Endpoint: node.Endpoint, Status: node.RawStatus, Value: node.Status}
		if node.Err != nil {
			_, list[i].Problem = command.AsFailure(node.Err)
		}
	}
	return list
}
