package console

import (
	"context"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/noun"
)

// inTime is a number of seconds with its unit.
func inTime(seconds uint32) string { return noun.InSeconds.Spell(uint64(seconds), 0) }

// gracePeriodWords explains the partition grace period of a new pool, if it has one.
func gracePeriodWords(seconds uint32) string {
	if seconds == 0 {
		return ""
	}
	return "People whose site is cut off keep working for " + inTime(seconds) + ", unless you change that below. " +
		"The price: if a whole site loses power, its seats stay taken that long, or until an operator declares the site dark."
}

func riding(status apiv1.NodeStatus) []apiv1.RidingSite {
	if status.Riding == nil {
		return nil
	}
	return *status.Riding
}

// ride says how many seats of a site ride out a cut, and until when (rule S2).
func (v *visit) ride(x apiv1.RidingSite) string {
	words := fmt.Sprintf("Site %s is cut off. %s out the cut until %s.", x.Site, noun.Count(x.Seats, "seat")+either(x.Seats == 1, " rides", " ride"), v.moment(x.Until))
	if x.Revoked > 0 {
		words += fmt.Sprintf(" %s when it is back.", noun.Count(x.Revoked, "revoked session")+either(x.Revoked == 1, " ends", " end"))
	}
	return words
}

// noteRides names the sites that are cut off. A server that is cut off says it on every page instead.
func (v *visit) noteRides(p *page, status apiv1.NodeStatus) {
	if v.cutOff {
		return
	}
	for _, x := range riding(status) {
		p.note("fail", v.offer(fsm.MayAdminister, link{Text: "Declare it dark", To: address("cluster", "sites", x.Site, "dark"), Of: x.Site}), "%s", v.ride(x))
	}
}

// cutOffWords is the banner of a server without a majority.
func (v *visit) cutOffWords() string {
	words := fmt.Sprintf("This server can't reach enough of the other sites. You see what it knew %s ago, and can't change anything.", noun.Lasting(v.seen.Age))
	// People without a role may not ask. Their own seats say it.
	if a, err := v.api.Status(v.ctx); err == nil {
		for _, x := range riding(a.Value) {
			words += " " + v.ride(x)
		}
	}
	return words
}

// endsWhenBack follows the name of a seat that was ended while its site is cut off (rule S4). It is
// empty for other seats.
func (v *visit) endsWhenBack(x apiv1.LeaseEnded) string {
	switch {
	case x.WaitsFor != "" && x.EndsBy != nil:
		return fmt.Sprintf("ends when %s is back, at %s at the latest", x.WaitsFor, v.moment(*x.EndsBy))
	case x.HeldUntil != nil:
		return fmt.Sprintf("is free when its job has stopped, at %s at the latest", v.moment(*x.HeldUntil))
	}
	return ""
}

// declareDark frees the seats of a site that has lost power (rule S5).
func declareDark(v *visit) (*form, error) {
	site := v.r.PathValue("site")
	return &form{
		Title: "Declare site " + site + " dark?", Verb: "Declare it dark", Back: "/cluster", atOnce: true,
		Lead: "Do this only if no program runs there, such as after a loss of power. If only its line is down, leave the seats to those who work there.",
		try: func(dry context.Context) ([]string, error) {
			a, err := v.api.DeclareDark(dry, site)
			if err != nil {
				return nil, err
			}
			return []string{
				fmt.Sprintf("Site %s loses %s to the other sites.", site, noun.Count(a.Value.Seats, "seat")),
				"The price: programs that still run there don't learn of it. More seats may then be in use than your contract grants.",
				"It goes into the audit trail, and the vendor sees it on the page of usage.",
			}, nil
		},
		do: func(ctx context.Context) (string, error) {
			a, err := v.api.DeclareDark(ctx, site)
			if err != nil {
				return "", err
			}
			return fmt.Sprintf("Site %s is declared dark. That frees %s within one lease time.", site, noun.Count(a.Value.Seats, "seat")), nil
		},
	}, nil
}
