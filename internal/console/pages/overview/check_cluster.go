package overview

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/pages/clusterpages"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health"
	"github.com/licet/licet/internal/health/topology"
	"github.com/licet/licet/internal/humanize"
)

// This file adds the cluster's own problems to the overview page: urgent ones to b.clusterAlarms, and the others to
// b.dueSoon.

// collectClusterHealth reports a network partition, the essential health checks, and failed notifications. A hosted
// customer sees none of these, because their vendor runs the cluster.
func (b *builder) collectClusterHealth() error {
	if b.IsHostedCustomer() {
		return nil
	}
	resp, err := b.Client.Status(b.Ctx)
	if err != nil {
		return err
	}
	clusterpages.NoteIsolatedSites(b.Request, &b.clusterAlarms, resp.Value)
	snapshot := &health.Snapshot{Nodes: []health.Node{{Status: &resp.Value}}}
	if !b.HasRight(roles.MayRead) {
		// This visitor sees only the health of this node, and no findings about its audit trail.
		snapshot.Nodes[0].Status.History = nil
		b.noteHealth(snapshot)
		return nil
	}
	if snapshot.Members, err = clusterpages.ListMembers(b.Request); err != nil {
		b.clusterAlarms.AddNote("fail", nil, "%s", ui.ErrorMessage(err))
	} else {
		b.nodeTiles = []ui.Tile{countHealthyNodes(snapshot.Members)}
	}
	b.noteHealth(snapshot)
	return b.noteFailedDelivery()
}

func countHealthyNodes(members topology.Cluster) ui.Tile {
	healthy := len(members.Healthy())
	value := noun.FormatValue(healthy) + " of " + noun.FormatValue(len(members))
	count := ui.Tile{Value: value, Label: "nodes healthy", URL: "/cluster"}
	if healthy < len(members) {
		count.Level = "fail"
	}
	return count
}

// healthHeadings introduce the findings of each health check on the overview.
var healthHeadings = map[string]string{
	"time":     "The time is wrong: ",
	"links":    "A link is broken: ",
	"history":  "Old audit entries will be deleted too soon: ",
	"backups":  "Check the backups: ",
	"recovery": "Check the recovery file: ",
}

// noteHealth adds one note for each thing to do, however many nodes need it.
func (b *builder) noteHealth(snapshot *health.Snapshot) {
	var report health.Report
	report.CheckEssentials(snapshot, b.HasRight(roles.MayAdminister))
	problems := slices.DeleteFunc(report.Findings, func(f health.Finding) bool { return f.Result == health.Passed })
	for _, group := range ui.GroupBy(problems, func(f health.Finding) string { return f.Next }) {
		var details []string
		for _, finding := range group {
			details = append(details, finding.Detail)
		}
		first := group[0]
		level := string(first.Result)
		text := healthHeadings[first.Check] + humanize.JoinNonEmpty("; ", details...)
		switch first.Check {
		case "members":
			b.clusterAlarms.AddNote(level, []ui.Link{{Text: "View health checks", URL: "/cluster/checks"}},
				"%s The other sites keep working.", ui.Sentence(text))
		case "time", "links":
			b.clusterAlarms.AddProblem(level, text, first.Next)
		default:
			b.dueSoon.AddProblem(level, text, first.Next)
		}
	}
}

// noteFailedDelivery adds a note if a notification couldn't be delivered.
func (b *builder) noteFailedDelivery() error {
	// licet has given up on a dead delivery, and will retry a waiting one. Reason is set once an attempt has failed.
	for _, state := range []string{"dead", "waiting"} {
		query := client.DeliveryPage{State: state, NumberPage: client.NumberPage{Limit: web.RowsPerPage}}
		resp, err := b.Client.Deliveries(b.Ctx, query, web.LocalRead)
		if err != nil {
			return err
		}
		// Ignore test notifications, because their sender has already seen the failure.
		failed := func(x apiv1.Delivery) bool { return x.Reason != "" && x.Kind != "test" }
		if i := slices.IndexFunc(resp.Value.Deliveries, failed); i >= 0 {
			delivery := resp.Value.Deliveries[i]
			b.dueSoon.AddNote("warn", []ui.Link{{Text: "View notifications", URL: "/cluster/deliveries"}},
				"A notification to %s couldn't be delivered.", cmp.Or(delivery.Address, delivery.Webhook))
			break
		}
	}
	return nil
}
