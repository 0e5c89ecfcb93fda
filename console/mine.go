package console

import (
	"context"
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/noun"
)

func minePage(v *visit) (*page, error) {
	a, err := v.api.MySeats(v.ctx, local)
	if err != nil {
		return nil, err
	}
	p := &page{Lead: "Did you leave a program open on another machine? Give its seat back here, and somebody else can work.", Live: true}
	if a.Value.More {
		p.note("warn", nil, "You have more than this page lists.")
	}
	s, seats := p.table("What you hold", "No program has a seat under the name "+a.Value.User+".", noun.MyLeases.Titles("")...), uint64(0)
	for _, x := range a.Value.Leases {
		var actions []link
		if seats += max(x.Count, 1); !x.Borrow {
			actions = []link{{Text: "Give back", To: address("mine", "seats", x.ID), Of: x.Product + " on " + x.Client}}
		}
		v.add(s, noun.MyLeases.Values(x, actions))
	}
	p.Title = "You have " + either(seats == 0, "no seat", noun.Count(seats, "seat"))
	s = p.table("What you wait for", "You wait for nothing.", noun.MyTickets.Titles("")...)
	for _, x := range a.Value.Tickets {
		v.add(s, noun.MyTickets.Values(x, []link{{Text: "Stop waiting", To: address("mine", "tickets", x.ID), Of: x.Product}}))
	}
	return p, nil
}

func freePage(v *visit) (*page, error) {
	a, err := v.api.MyPools(v.ctx, v.query.Get("after"), pageRows, local)
	if err != nil {
		return nil, err
	}
	p := &page{Title: "What is free", Lead: "Start a program to take its seat.", Live: true}
	s := p.table("Programs that you may use", "No pool lends seats to you.", "Program", "Pool", "For you", "In use", "Waiting")
	for _, pool := range a.Value.Pools {
		for _, x := range pool.Products {
			s.add(x.Name, pool.Name, either(x.Free, "a seat is free", "no seat is free"), x.Used, x.Waiting)
		}
	}
	s.Actions = paging(v, "after", a.Value.Next)
	return p, nil
}

func giveBack(v *visit) (*form, error) {
	a, err := v.api.MySeats(v.ctx, local)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(a.Value.Leases, func(x apiv1.Lease) bool { return x.ID == v.id() })
	if i < 0 {
		return nil, refuse(http.StatusNotFound, "You have no such seat. It may have ended already.")
	}
	x := a.Value.Leases[i]
	return &form{
		Title: "Give back " + x.Product + "?", Verb: "Give back", Back: "/mine", atOnce: true,
		try: func(dry context.Context) ([]string, error) {
			_, err := v.api.ReturnMine(dry, x.ID)
			return []string{x.Product + " on " + x.Client + " loses its seat. It may close, and unsaved work there may be lost."}, err
		},
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.ReturnMine(ctx, x.ID)
			return "You have given the seat back.", err
		},
	}, nil
}

func stopWaiting(v *visit) (*form, error) {
	return &form{
		Title: "Stop waiting?", Lead: "You lose your place in the queue.", Verb: "Stop waiting", Back: "/mine",
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.LeaveMine(ctx, v.id())
			return "You have left the queue.", err
		},
	}, nil
}
