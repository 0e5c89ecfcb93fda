package web

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// IsolatedSites returns the sites that a network partition has isolated, and whose seats stay valid for the partition
// grace period. The API calls these sites riding.
func IsolatedSites(status apiv1.NodeStatus) []apiv1.RidingSite {
	if status.Riding == nil {
		return nil
	}
	return *status.Riding
}

// DescribeIsolatedSite says how many seats of an isolated site stay valid, and until when (rule S2).
func (req *Request) DescribeIsolatedSite(site apiv1.RidingSite) string {
	if site.Gone {
		return fmt.Sprintf("A license server at site %s was removed or replaced. It blocks %s until %s.",
			site.Site, humanize.Plural(site.Seats, "seat"), req.FormatTime(site.Until))
	}
	text := fmt.Sprintf("Site %s is unreachable. %s valid there until %s.",
		site.Site, humanize.Plural(site.Seats, "seat")+humanize.PluralWord(site.Seats, " stays", " stay"),
		req.FormatTime(site.Until))
	if site.Revoked > 0 {
		text += fmt.Sprintf(" %s when the site reconnects.",
			humanize.Plural(site.Revoked, "revoked session")+humanize.PluralWord(site.Revoked, " ends", " end"))
	}
	return text
}

// isolationBanner is the banner of a node without a quorum.
func (req *Request) isolationBanner() string {
	if req.IsHostedCustomer() {
		return "The license server can't save changes at the moment. The data shown is from " +
			humanize.FormatElapsed(req.Meta.Age) + " ago."
	}
	if req.NodeSlow {
		return "This license server is too slow to keep up with the others, so the data shown may be out of date. " +
			"Use the console of another server."
	}
	text := fmt.Sprintf("Network outage: this license server can't reach enough of the other sites. "+
		"The data shown is from %s ago, and you can't make changes.", humanize.FormatElapsed(req.Meta.Age))
	// Users without a role may not read the status. They see the outage on the seats that they hold.
	if resp, err := req.Client.Status(req.Ctx); err == nil {
		for _, site := range IsolatedSites(resp.Value) {
			text += " " + req.DescribeIsolatedSite(site)
		}
	}
	return text
}

// DescribeDelayedRelease continues a sentence about a revoked seat that stays in use, because its site is isolated
// (rule S4) or its job is still running. It returns "" for other seats.
func (req *Request) DescribeDelayedRelease(ended apiv1.LeaseEnded) string {
	switch {
	case ended.WaitsFor != "" && ended.EndsBy != nil && req.IsHostedCustomer():
		return "will be released by " + req.FormatTime(*ended.EndsBy) + " at the latest"
	case ended.WaitsFor != "" && ended.EndsBy != nil:
		return fmt.Sprintf("will be released when %s reconnects, or by %s at the latest",
			ended.WaitsFor, req.FormatTime(*ended.EndsBy))
	case ended.HeldUntil != nil:
		return fmt.Sprintf("will be released when its job has stopped, or by %s at the latest",
			req.FormatTime(*ended.HeldUntil))
	}
	return ""
}
