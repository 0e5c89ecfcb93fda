package console

import (
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health/topology"
	"github.com/licet/licet/internal/humanize"
)

// showSites draws the sites and their links. The table below the chart says the same in words.
func (v *visit) showSites(p *page) {
	a, err := v.api.Members(v.ctx)
	if err != nil {
		return // the table of nodes reports the error
	}
	cluster := topology.Cluster(a.Value.Members)
	sites := noun.Sites(a.Value.Members)
	noteLinks(p, cluster)
	s := p.table("Sites", "", "Site", "Nodes", "Links", "If this site is lost")
	s.Figure = chart.Network(sites, cluster.Link)
	for _, site := range sites {
		var links []string
		for _, other := range sites {
			if other != site {
				links = append(links, other+": "+cluster.Link(site, other))
			}
		}
		effect, next := cluster.Loss(site)
		level := ""
		if next != "" {
			level = "warn"
		}
		loss := cell{Text: sentence(effect), Level: level}
		if v.cutOff {
			loss = cell{Text: "Unknown during a network outage."}
		}
		s.add(site, humanize.AbbreviateList(cluster.At(site).IDs()), humanize.JoinNonEmpty(", ", links...), loss)
	}
}

func noteLinks(p *page, cluster topology.Cluster) {
	for _, x := range cluster.BrokenLinks() {
		p.advise("warn", "A link is broken: "+x.What, x.Next)
	}
}
