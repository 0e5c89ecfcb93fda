package console

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
)

// addRecentDenials adds the list of recent denials to a page, if the visitor may see it. An empty pool means all.
func (v *visit) addRecentDenials(p *page, pool string) error {
	if !v.may(roles.MayListSeats) {
		return nil
	}
	a, err := v.api.Denials(v.ctx, client.DenialQuery{Pool: pool, Limit: mostListed}, local)
	if err != nil {
		return err
	}
	s := v.denialTable(p, "Denied in the last 24 hours", a.Value)
	s.Actions = v.offer(roles.MayAdminister,
		link{Text: "Get notified of denials", To: "/new/webhook?kind=seats_denied"})
	v.cut(s)
	return nil
}

func (v *visit) denialTable(p *page, title string, list apiv1.DenialList) *section {
	empty := ""
	if !list.Unavailable {
		empty = "Nobody was denied a seat."
	}
	s := p.table(title, empty, noun.DenialColumns.Titles()...)
	s.Lead = noun.MissingDenialsNote(list)
	for _, x := range list.Denials {
		const userColumn, poolColumn, reasonColumn = 0, 2, 3
		row := noun.DenialColumns.Values(x)
		if x.User != "" {
			row[userColumn] = v.person(x.User)
		}
		if x.Pool != "" {
			row[poolColumn] = cell{Text: x.Pool, To: v.poolPath(x.Pool)}
		}
		row[reasonColumn] = v.reason(refusal{apiv1.Code(x.Code), x.Detail, x.Facts}, true)
		v.add(s, row)
	}
	return s
}

// checkDenials lists the last few people who were denied and still have no seat.
func (s *survey) checkDenials() error {
	if !s.may(roles.MayListSeats) {
		return nil
	}
	a, err := s.api.Denials(s.ctx, client.DenialQuery{Unserved: true, Limit: fewNotes}, local)
	if err != nil {
		return err
	}
	s.denials = a.Value
	if a.Value.Total > 0 || a.Value.Unavailable {
		target := &s.blocked
		if s.hosting {
			target = &s.customers
		}
		t := s.denialTable(target, "Denied, and still without a seat", a.Value)
		t.Ordered = true
		t.Actions = []link{{Text: "View all denials", To: "/people"}}
	}
	return nil
}
