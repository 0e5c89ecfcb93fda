package console

import (
	"context"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// inTime is a number of seconds with its unit.
func inTime(seconds uint32) string { return noun.InSeconds.Format(uint64(seconds), 0) }

// gracePeriodWords explains the partition grace period of a new pool, if it has one.
func gracePeriodWords(seconds uint32) string {
	if seconds == 0 {
		return ""
	}
	return "During a network outage, people at an isolated site keep working for " +
		inTime(seconds) + ", unless you change that below. " +
		"The trade-off: if a whole site loses power, " +
		"its seats stay in use for that long, or until an operator marks the site as down."
}

func riding(status apiv1.NodeStatus) []apiv1.RidingSite {
	if status.Riding == nil {
		return nil
	}
	return *status.Riding
}

// ride says how many seats of an isolated site stay valid, and until when (rule S2).
func (v *visit) ride(x apiv1.RidingSite) string {
	if x.Gone {
		return fmt.Sprintf("A license server at site %s was removed or replaced. It blocks %s until %s.",
			x.Site, humanize.Plural(x.Seats, "seat"), v.moment(x.Until))
	}
	words := fmt.Sprintf("Site %s is unreachable. %s valid there until %s.",
		x.Site, humanize.Plural(x.Seats, "seat")+humanize.PluralWord(x.Seats, " stays", " stay"), v.moment(x.Until))
	if x.Revoked > 0 {
		words += fmt.Sprintf(" %s when the site reconnects.",
			humanize.Plural(x.Revoked, "revoked session")+humanize.PluralWord(x.Revoked, " ends", " end"))
	}
	return words
}

// noteRides names the isolated sites. A node that is isolated itself says so on every page instead.
func (v *visit) noteRides(p *page, status apiv1.NodeStatus) {
	if v.cutOff {
		return
	}
	for _, x := range riding(status) {
		if x.Running {
			p.note("fail", nil, "%s Its license server is still running.", v.ride(x))
			continue
		}
		p.note("fail", v.offer(roles.MayAdminister,
			link{Text: "Mark as down", To: address("cluster", "sites", x.Site, "dark"), Of: x.Site}), "%s", v.ride(x))
	}
}

// cutOffWords is the banner of a node without a quorum.
func (v *visit) cutOffWords() string {
	if v.hosted() {
		return "The license server can't save changes at the moment. The data shown is from " +
			humanize.FormatElapsed(v.seen.Age) + " ago."
	}
	words := fmt.Sprintf("Network outage: this license server can't reach enough of the other sites. "+
		"The data shown is from %s ago, and you can't make changes.", humanize.FormatElapsed(v.seen.Age))
	// Users without a role may not read the status. They see the outage on the seats that they hold.
	if a, err := v.api.Status(v.ctx); err == nil {
		for _, x := range riding(a.Value) {
			words += " " + v.ride(x)
		}
	}
	return words
}

// endsWhenBack follows the name of a seat that was revoked while its site is isolated (rule S4). It is
// empty for other seats.
func (v *visit) endsWhenBack(x apiv1.LeaseEnded) string {
	switch {
	case x.WaitsFor != "" && x.EndsBy != nil && v.hosted():
		return "will be released by " + v.moment(*x.EndsBy) + " at the latest"
	case x.WaitsFor != "" && x.EndsBy != nil:
		return fmt.Sprintf("will be released when %s reconnects, or by %s at the latest",
			x.WaitsFor, v.moment(*x.EndsBy))
	case x.HeldUntil != nil:
		return fmt.Sprintf("will be released when its job has stopped, or by %s at the latest", v.moment(*x.HeldUntil))
	}
	return ""
}

// declareDark frees the seats of a site that has lost power (rule S5).
func declareDark(v *visit) (*form, error) {
	site := v.r.PathValue("site")
	return &form{
		Title: "Mark site " + site + " as down?", Verb: "Mark as down", Back: "/cluster", atOnce: true,
		Lead: "Do this only if no programs are running at the site, for example after a power failure. " +
			"If only its network connection is down, people there are still using their seats.",
		try: func(dry context.Context) ([]string, error) {
			a, err := v.api.DeclareDark(dry, site)
			if err != nil {
				return nil, err
			}
			return []string{
				fmt.Sprintf("Site %s will lose %s, which the other sites can then use.",
					site, humanize.Plural(a.Value.Seats, "seat")),
				"Programs that are still running at the site won't be notified. " +
					"More seats may then be in use than your contract allows.",
				"This action is recorded in the audit trail, and the vendor sees it in the signed usage report.",
			}, nil
		},
		do: func(ctx context.Context) (string, error) {
			a, err := v.api.DeclareDark(ctx, site)
			if err != nil {
				return "", err
			}
			return fmt.Sprintf("Site %s is marked as down. This frees %s within one lease time.",
				site, humanize.Plural(a.Value.Seats, "seat")), nil
		},
	}, nil
}
